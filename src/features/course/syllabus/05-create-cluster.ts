import { checkAllOnline } from '../common-checks.ts'
import { type Finding, fillFinding, type Lesson } from '../lesson.ts'
import { nodeNames } from '../starting-steps.ts'

const findings = {
  noCluster: {
    en: 'pve1 is not in a cluster yet: `/pve cluster create shop`',
    es: 'pve1 todavía no está en un clúster: `/pve cluster crear tienda`',
  },
  notJoined: { en: '{node} has not joined the cluster.', es: '{node} no se ha unido al clúster.' },
}

export const createCluster: Lesson = {
  id: 'create-cluster',
  title: { en: 'Create a cluster and join it', es: 'Crear un clúster y unirse' },
  start: { scenario: 'empty', steps: [] },
  terms: ['vote', 'fingerprint'],
  rightAnswer: 'c',
  async check(facts): Promise<Finding[]> {
    const { cluster, members } = await facts.proxmox.clusterStatus({ signal: facts.signal })
    if (!cluster) return [findings.noCluster]
    const outside = nodeNames.filter((node) => !members.some(({ name }) => name === node))
    if (outside.length > 0) return outside.map((node) => fillFinding(findings.notJoined, { node }))
    return checkAllOnline(facts)
  },
  text: {
    en: {
      title: 'Create a cluster and join it',
      explanation: [
        'So far you were given a finished cluster. Now you have three freshly installed servers that work on their own.',
        'One of them creates the cluster, and the others join it one at a time. A joining server recognizes the cluster by the fingerprint of its certificate, and then replaces its own configuration with that of the cluster.',
        'From then on all nodes have the same list of VMs, storages and users, and each node has one vote.',
      ],
      goal: 'pve1, pve2 and pve3 are online in one cluster, with any name.',
      steps: [
        'Create the cluster on pve1, and confirm: `/pve cluster create shop`',
        'When that has finished, add the second server: `/pve cluster join pve2`',
        'Add the third one, and count the votes with `/pve cluster info`.',
      ],
      hints: [
        'A join takes a while. Wait until its card has finished before you start the next one.',
        'The last command is `/pve cluster join pve3`.',
      ],
      question: 'Why must a server have no VMs when it joins?',
      answers: {
        a: {
          text: 'A cluster can only run new VMs.',
          feedback: 'The server that creates the cluster keeps its VMs. What happens to one that joins?',
        },
        b: { text: 'Each VM would use up one vote.', feedback: 'Nodes vote, VMs do not.' },
        c: {
          text: 'The configuration of the cluster replaces its own.',
          feedback:
            'Its list of VMs would be lost, so Proxmox refuses the join. Back them up first, and restore them afterwards.',
        },
      },
    },
    es: {
      title: 'Crear un clúster y unirse',
      explanation: [
        'Hasta ahora recibías un clúster ya armado. Esta vez tienes tres servidores recién instalados, cada uno por su cuenta.',
        'Uno de ellos crea el clúster y los demás se unen de uno en uno. El servidor que se une reconoce al clúster por la huella de su certificado, y luego reemplaza su propia configuración por la del clúster.',
        'Desde entonces todos los nodos tienen la misma lista de VM, almacenamientos y usuarios, y cada nodo tiene un voto.',
      ],
      goal: 'que pve1, pve2 y pve3 estén en línea en un mismo clúster, con el nombre que quieras.',
      steps: [
        'Crea el clúster en pve1 y confirma: `/pve cluster crear tienda`',
        'Cuando termine, une el segundo servidor: `/pve cluster unir pve2`',
        'Une el tercero y cuenta los votos con `/pve cluster info`.',
      ],
      hints: [
        'Unir un servidor toma un rato. Espera a que su tarjeta termine antes de unir el siguiente.',
        'El último comando es `/pve cluster unir pve3`.',
      ],
      question: '¿Por qué un servidor no debe tener VM al unirse?',
      answers: {
        a: {
          text: 'Un clúster solo puede ejecutar VM nuevas.',
          feedback: 'El servidor que crea el clúster conserva sus VM. ¿Qué le pasa al que se une?',
        },
        b: { text: 'Cada VM gastaría un voto.', feedback: 'Votan los nodos, no las VM.' },
        c: {
          text: 'La configuración del clúster reemplaza la suya.',
          feedback:
            'Su lista de VM se perdería, y por eso Proxmox rechaza la unión. Respáldalas antes y restáuralas después.',
        },
      },
    },
  },
}
