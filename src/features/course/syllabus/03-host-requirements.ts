import { checkNodes } from '../../../cluster/nodes/node-check.ts'
import { readNodes } from '../../../cluster/nodes/node-facts.ts'
import { checkAllOnline } from '../common-checks.ts'
import { type Finding, fillFinding, type Lesson } from '../lesson.ts'

const findings = {
  noUpdates: {
    en: '{node} cannot get updates. `/pve node check {node}` says how to fix that.',
    es: '{node} no puede recibir actualizaciones. `/pve nodo revisar {node}` dice cómo corregirlo.',
  },
}

export const hostRequirements: Lesson = {
  id: 'host-requirements',
  title: { en: 'What a server needs', es: 'Qué necesita un servidor' },
  start: { scenario: 'cluster', steps: [{ kind: 'boot-from-usb', node: 'pve3' }] },
  terms: ['VT-x', 'repository', 'SSD', 'RAID'],
  rightAnswer: 'a',
  async check(facts): Promise<Finding[]> {
    const offline = checkAllOnline(facts)
    if (offline.length > 0) return offline
    return checkNodes(await readNodes(facts.proxmox, undefined, facts.signal))
      .filter(({ topic, verdict }) => topic === 'updates' && verdict !== 'pass')
      .map(({ node }) => fillFinding(findings.noUpdates, { node }))
  },
  text: {
    en: {
      title: 'What a server needs',
      explanation: [
        'Proxmox VE needs a 64-bit Intel or AMD processor with virtualization (VT-x or AMD-V), 1 GB of memory, a disk and a network card. That is the minimum, before any VM.',
        'For real work, plan 2 GB for Proxmox, plus the memory of the VMs, plus 1 GB for each TB of Ceph or ZFS storage. Use SSDs, mirrored with RAID, and two network cards. RAID 0 is no mirror: one broken disk loses everything.',
        'All nodes should run the same version, so each needs a repository from which it can get updates. The one set by the installer requires a paid subscription, which the shop does not have.',
      ],
      goal: 'all three nodes can get updates. Warnings may remain.',
      steps: [
        'Compare your servers with the requirements, and read the rows that fail or warn: `/pve node check`',
        'Give pve1 the free repository, and press Confirm: `/pve node set pve1 repository:no-subscription`',
        'Do the same for the other two nodes.',
      ],
      hints: [
        'Each node has its own repositories. Repeat the command of step 2 with another node name.',
        'Type `/pve node set pve2 repository:no-subscription` and `/pve node set pve3 repository:no-subscription`, and confirm both.',
      ],
      question: '`/pve node check` warns about something that only pve3 has. What is it?',
      answers: {
        a: {
          text: 'It starts from a USB drive.',
          feedback:
            'Proxmox writes to its system disk all the time, and a USB drive wears out quickly. It works, but an SSD should replace it.',
        },
        b: {
          text: 'Its processor lacks virtualization.',
          feedback: 'That would be a failure, not a warning. All three have VT-x.',
        },
        c: { text: 'It has too little memory.', feedback: 'All three have 64 GiB. Look at the row of the boot disk.' },
      },
    },
    es: {
      title: 'Qué necesita un servidor',
      explanation: [
        'Proxmox VE necesita un procesador Intel o AMD de 64 bits con virtualización (VT-x o AMD-V), 1 GB de memoria, un disco y una tarjeta de red. Ese es el mínimo, sin contar ninguna VM.',
        'Para trabajar en serio, calcula 2 GB para Proxmox, más la memoria de las VM, más 1 GB por cada TB de almacenamiento Ceph o ZFS. Usa discos SSD en espejo con RAID y dos tarjetas de red. RAID 0 no es un espejo: si falla un disco se pierde todo.',
        'Todos los nodos deben tener la misma versión, así que cada uno necesita un repositorio del que recibir actualizaciones. El que deja el instalador exige una suscripción de pago, y la tienda no la tiene.',
      ],
      goal: 'que los tres nodos puedan recibir actualizaciones. Pueden quedar advertencias.',
      steps: [
        'Compara tus servidores con los requisitos y lee las filas con falla o advertencia: `/pve nodo revisar`',
        'Dale a pve1 el repositorio gratuito y pulsa Confirmar: `/pve nodo ajustar pve1 repository:no-subscription`',
        'Haz lo mismo con los otros dos nodos.',
      ],
      hints: [
        'Cada nodo tiene sus propios repositorios. Repite el comando del paso 2 con otro nombre de nodo.',
        'Escribe `/pve nodo ajustar pve2 repository:no-subscription` y `/pve nodo ajustar pve3 repository:no-subscription`, y confirma ambos.',
      ],
      question: '`/pve nodo revisar` advierte de algo que solo tiene pve3. ¿Qué es?',
      answers: {
        a: {
          text: 'Arranca desde una memoria USB.',
          feedback:
            'Proxmox escribe todo el tiempo en su disco de sistema, y una memoria USB se desgasta pronto. Funciona, pero conviene cambiarla por un SSD.',
        },
        b: {
          text: 'Su procesador no tiene virtualización.',
          feedback: 'Eso sería una falla, no una advertencia. Los tres tienen VT-x.',
        },
        c: { text: 'Tiene muy poca memoria.', feedback: 'Los tres tienen 64 GiB. Mira la fila del disco de arranque.' },
      },
    },
  },
}
