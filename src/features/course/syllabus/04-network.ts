import type { HostInterface } from '../../../proxmox/port.ts'
import { checkAllOnline } from '../common-checks.ts'
import { type Finding, fillFinding, type Lesson, type LessonFacts } from '../lesson.ts'
import { nodeNames } from '../starting-steps.ts'

const findings = {
  noBridge: {
    en: '{node} has no second bridge that is active and connected to eno2.',
    es: '{node} no tiene un segundo bridge activo y conectado a eno2.',
  },
  otherNames: {
    en: 'The bridges have different names: {bridges}. Remove one with `remove:true` and create it again, or use `/pve learn reset`.',
    es: 'Los bridges tienen nombres distintos: {bridges}. Elimina uno con `remove:true` y créalo de nuevo, o usa `/pve aprender reiniciar`.',
  },
}

export const network: Lesson = {
  id: 'network',
  title: { en: 'The network', es: 'La red' },
  start: { scenario: 'cluster', steps: [] },
  terms: ['bridge', 'network card', 'IP address', 'Corosync'],
  rightAnswer: 'b',
  async check(facts): Promise<Finding[]> {
    const offline = checkAllOnline(facts)
    if (offline.length > 0) return offline
    const nodes = await Promise.all(nodeNames.map(async (node) => ({ node, names: await readNewBridges(facts, node) })))
    const lacking = nodes.filter(({ names }) => names.length === 0)
    if (lacking.length > 0) return lacking.map(({ node }) => fillFinding(findings.noBridge, { node }))
    const hasCommonName = nodes[0]!.names.some((name) => nodes.every(({ names }) => names.includes(name)))
    if (hasCommonName) return []
    return [
      fillFinding(findings.otherNames, { bridges: nodes.map(({ node, names }) => `${names[0]} (${node})`).join(', ') }),
    ]
  },
  text: {
    en: {
      title: 'The network',
      explanation: [
        'A VM has no cable. It plugs into a bridge: a switch made of software inside the node, which reaches the outside through a real network card.',
        'Each of your nodes has two cards. eno1 belongs to the bridge vmbr0, which has the IP address of the node. The three addresses are in one range, 172.16.1.x, so the nodes reach each other. eno2 is free.',
        'Over vmbr0, a service called Corosync keeps checking which nodes are there. If VMs fill that cable, its messages are late and a healthy node seems to have failed. So VMs should get a network of their own.',
      ],
      goal: 'all three nodes have a second bridge on eno2, with the same name.',
      steps: [
        'Look at the cards and bridges: `/pve node network`',
        'Create the bridge on pve1, and confirm: `/pve node network pve1 vmbr1 type:bridge ports:eno2`',
        'Create it on the other two nodes.',
      ],
      hints: [
        'Keep the name vmbr1 and `ports:eno2`. You can name several nodes, separated by commas.',
        'Type `/pve node network pve2,pve3 vmbr1 type:bridge ports:eno2` and confirm.',
      ],
      question: 'Why must the bridge have the same name on every node?',
      answers: {
        a: {
          text: 'So that the nodes share one IP address.',
          feedback: 'Each node keeps its own address. A bridge for VMs does not even need one.',
        },
        b: {
          text: 'So that a VM finds its network when it moves to another node.',
          feedback: 'The configuration of a VM names its bridge. On a node without that bridge, the VM cannot start.',
        },
        c: {
          text: 'So that the network is faster.',
          feedback: 'Speed depends on cards and cables. Think about the migration in lesson 1.',
        },
      },
    },
    es: {
      title: 'La red',
      explanation: [
        'Una VM no tiene cable. Se conecta a un bridge (puente): un switch de software dentro del nodo, que sale al exterior por una tarjeta de red real.',
        'Cada uno de tus nodos tiene dos tarjetas. eno1 pertenece al bridge vmbr0, que lleva la dirección IP del nodo. Las tres direcciones están en un mismo rango, 172.16.1.x, y por eso los nodos se comunican. eno2 está libre.',
        'Por vmbr0, un servicio llamado Corosync comprueba sin parar qué nodos están presentes. Si las VM saturan ese cable, sus mensajes llegan tarde y un nodo sano parece caído. Por eso conviene que las VM tengan su propia red.',
      ],
      goal: 'que los tres nodos tengan un segundo bridge sobre eno2, con el mismo nombre.',
      steps: [
        'Mira las tarjetas y los bridges: `/pve nodo red`',
        'Crea el bridge en pve1 y confirma: `/pve nodo red pve1 vmbr1 type:bridge ports:eno2`',
        'Créalo en los otros dos nodos.',
      ],
      hints: [
        'Conserva el nombre vmbr1 y `ports:eno2`. Puedes indicar varios nodos, separados por comas.',
        'Escribe `/pve nodo red pve2,pve3 vmbr1 type:bridge ports:eno2` y confirma.',
      ],
      question: '¿Por qué el bridge debe llamarse igual en todos los nodos?',
      answers: {
        a: {
          text: 'Para que los nodos compartan una dirección IP.',
          feedback: 'Cada nodo conserva su dirección. Un bridge para VM ni siquiera necesita una.',
        },
        b: {
          text: 'Para que una VM encuentre su red cuando pasa a otro nodo.',
          feedback: 'La configuración de una VM nombra su bridge. En un nodo que no lo tiene, la VM no puede iniciar.',
        },
        c: {
          text: 'Para que la red sea más rápida.',
          feedback: 'La velocidad depende de tarjetas y cables. Piensa en la migración de la lección 1.',
        },
      },
    },
  },
}

async function readNewBridges({ proxmox, signal }: LessonFacts, node: string): Promise<string[]> {
  const { interfaces } = await proxmox.hostNetwork(node, { signal })
  return interfaces
    .filter(({ iface, type, active }) => type === 'bridge' && active && iface !== 'vmbr0')
    .map(({ iface }) => iface)
    .filter((name) => usesSecondCard(name, interfaces))
}

/** Directly, or through a bond or a VLAN such as `eno2.20`. */
function usesSecondCard(name: string, interfaces: readonly HostInterface[]): boolean {
  if (name === 'eno2') return true
  const own = interfaces.find(({ iface }) => iface === name)
  if (!own) return false
  const others = interfaces.filter((one) => one !== own)
  const below = [...own.ports, ...own.slaves, own.rawDevice ?? name.replace(/\.\d+$/, '')]
  return below.some((port) => usesSecondCard(port, others))
}
