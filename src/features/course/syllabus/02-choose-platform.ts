import type { Finding, Lesson } from '../lesson.ts'
import { findWinners } from '../platforms.ts'

const findings = {
  noShop: {
    en: 'A comparison for the shop is missing: `installation` must weigh more than `scalability`.',
    es: 'Falta una comparación para la tienda: `installation` debe pesar más que `scalability`.',
  },
  noOtherWinner: {
    en: 'OpenStack has not won with any of your weights yet. A tie does not count.',
    es: 'OpenStack todavía no gana con ninguno de tus pesos. Un empate no cuenta.',
  },
}

export const choosePlatform: Lesson = {
  id: 'choose-platform',
  title: { en: 'Choosing a platform', es: 'Elegir una plataforma' },
  start: { scenario: 'cluster', steps: [] },
  terms: ['scalability', 'Proxmox VE', 'oVirt', 'OpenStack'],
  rightAnswer: 'c',
  check({ progress: { triedWeights = [] } }): Finding[] {
    const missing: Finding[] = []
    if (!triedWeights.some(({ installation, scalability }) => installation > scalability)) missing.push(findings.noShop)
    const hasOpenStackWon = triedWeights.some((weights) =>
      findWinners(weights).every(({ name }) => name === 'OpenStack'),
    )
    if (!hasOpenStackWon) missing.push(findings.noOtherWinner)
    return missing
  },
  text: {
    en: {
      title: 'Choosing a platform',
      explanation: [
        'The shop cannot pay for licenses, which rules out VMware and Nutanix. Three free platforms remain: Proxmox VE, oVirt and OpenStack.',
        'A decision matrix scores each of them from 1 to 3 on six criteria. You give each criterion a weight, from 0 (does not matter) to 5 (essential). The highest sum of score × weight wins.',
        'With equal weights the totals are 17, 16 and 14. But a shop with one technician does not need what a cloud provider needs.',
      ],
      goal: 'compare once with easy installation weighing more than scalability, and find other weights with which OpenStack wins.',
      steps: [
        'See the matrix with equal weights: `/pve learn compare`',
        'Choose weights for the shop, for example: `/pve learn compare installation:5 ha:4 scalability:1`',
        'Now think like a provider with a thousand servers. Change the weights until OpenStack wins.',
      ],
      hints: [
        'Look for the only row in which OpenStack scores highest. Raise that weight, and lower those of its weak rows.',
        'Try `/pve learn compare scalability:5 installation:0`.',
      ],
      question: 'The scores stayed the same, yet the winner changed. What does that show?',
      answers: {
        a: {
          text: 'The matrix has a mistake.',
          feedback: 'Both sums are right. Think about what you changed between them.',
        },
        b: {
          text: 'OpenStack is the best platform for everybody.',
          feedback: 'It only won when growing mattered much more than being easy to install.',
        },
        c: {
          text: 'The best platform depends on what the company needs.',
          feedback: 'The weights express those needs. For a small team Proxmox VE wins, so this course uses it.',
        },
      },
    },
    es: {
      title: 'Elegir una plataforma',
      explanation: [
        'La tienda no puede pagar licencias, lo que descarta a VMware y Nutanix. Quedan tres plataformas libres: Proxmox VE, oVirt y OpenStack.',
        'Una matriz de decisión califica a cada una de 1 a 3 en seis criterios. Tú le das a cada criterio un peso, de 0 (no importa) a 5 (indispensable). Gana la mayor suma de puntaje × peso.',
        'Con pesos iguales los totales son 17, 16 y 14. Pero una tienda con un solo técnico no necesita lo mismo que un proveedor de nube.',
      ],
      goal: 'comparar una vez dando más peso a la instalación fácil que a la escalabilidad, y encontrar otros pesos con los que gane OpenStack.',
      steps: [
        'Mira la matriz con pesos iguales: `/pve aprender comparar`',
        'Elige pesos para la tienda, por ejemplo: `/pve aprender comparar installation:5 ha:4 scalability:1`',
        'Ahora piensa como un proveedor con mil servidores. Cambia los pesos hasta que gane OpenStack.',
      ],
      hints: [
        'Busca la única fila en la que OpenStack supera a las demás. Sube ese peso y baja los de sus filas débiles.',
        'Prueba `/pve aprender comparar scalability:5 installation:0`.',
      ],
      question: 'Los puntajes no cambiaron, pero ganó otra plataforma. ¿Qué demuestra eso?',
      answers: {
        a: {
          text: 'La matriz tiene un error.',
          feedback: 'Las dos sumas son correctas. Piensa en qué cambiaste entre una y otra.',
        },
        b: {
          text: 'OpenStack es la mejor plataforma para todos.',
          feedback: 'Solo ganó cuando crecer importaba mucho más que instalar con facilidad.',
        },
        c: {
          text: 'La mejor plataforma depende de lo que necesita la empresa.',
          feedback:
            'Los pesos expresan esas necesidades. Para un equipo pequeño gana Proxmox VE, y por eso se usa en este curso.',
        },
      },
    },
  },
}
