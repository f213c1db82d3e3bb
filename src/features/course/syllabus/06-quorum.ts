import { checkRunning } from '../common-checks.ts'
import type { Finding, Lesson } from '../lesson.ts'
import { createVm, db1, waitForStatistics } from '../starting-steps.ts'

const findings = {
  allOnline: {
    en: 'All three nodes are online. Take one away: `/pve learn cut pve3`',
    es: 'Los tres nodos están en línea. Desconecta uno: `/pve aprender cortar pve3`',
  },
  noQuorum: {
    en: 'Fewer than two nodes are online, so there is no quorum. Bring them back with `/pve learn restore`, and cut only one.',
    es: 'Hay menos de dos nodos en línea, así que no hay quórum. Recupéralos con `/pve aprender reconectar` y corta solo uno.',
  },
}

export const quorum: Lesson = {
  id: 'quorum',
  title: { en: 'Quorum', es: 'El quórum' },
  start: { scenario: 'cluster', steps: [createVm(db1, 'pve1'), waitForStatistics] },
  terms: ['quorum', 'split brain', 'QDevice', 'incident'],
  rightAnswer: 'a',
  check(facts): Finding[] {
    if (facts.onlineNodes.length < 2) return [findings.noQuorum]
    if (facts.onlineNodes.length > 2) return [findings.allOnline, ...checkRunning(facts, db1)]
    return checkRunning(facts, db1)
  },
  text: {
    en: {
      title: 'Quorum',
      explanation: [
        'When a node stops answering, the others cannot tell whether it is off or has only lost its cable. If both sides carried on, they could start the same VM twice and ruin its disk. That is called split brain.',
        'The rule against it is simple: only the side with more than half of all votes may start or change anything. That majority is the quorum. With three nodes it takes two votes.',
        'Try it. An incident card will appear, as it would for the person on call.',
      ],
      goal: 'exactly one node is offline, and db1 runs all the same.',
      steps: [
        'Count the votes: `/pve quorum`',
        'Pull the plug of a node: `/pve learn cut pve3`',
        'After ten seconds count the votes again. Then start db1, to prove that the cluster still takes orders.',
      ],
      hints: [
        'db1 is on pve1, so pve1 must stay on. You started a VM in lesson 1.',
        'With pve3 off, type `/pve vm start db1`.',
      ],
      question: 'A cluster has only two nodes, with one vote each. One fails. Does the other have quorum?',
      answers: {
        a: {
          text: 'No: one of two is not more than half.',
          feedback: 'That is why high availability takes three nodes, or two and a QDevice that adds a third vote.',
        },
        b: {
          text: 'Yes: half of the votes is enough.',
          feedback: 'If half were enough, a broken cable would leave two sides with quorum.',
        },
        c: {
          text: 'Yes, if it is the node that created the cluster.',
          feedback: 'That node has one vote like any other.',
        },
      },
    },
    es: {
      title: 'El quórum',
      explanation: [
        'Cuando un nodo deja de responder, los demás no saben si se apagó o si solo perdió el cable. Si ambos lados siguieran trabajando, podrían iniciar dos veces la misma VM y arruinar su disco. Eso se llama split brain.',
        'La regla que lo evita es simple: solo el lado con más de la mitad de todos los votos puede iniciar o cambiar algo. Esa mayoría es el quórum. Con tres nodos hacen falta dos votos.',
        'Pruébalo. Aparecerá la tarjeta de un incidente, la misma que recibiría la persona de guardia.',
      ],
      goal: 'que haya exactamente un nodo fuera de línea y que, aun así, db1 funcione.',
      steps: [
        'Cuenta los votos: `/pve quorum`',
        'Desenchufa un nodo: `/pve aprender cortar pve3`',
        'Tras diez segundos cuenta los votos otra vez. Luego inicia db1, para demostrar que el clúster todavía acepta órdenes.',
      ],
      hints: [
        'db1 está en pve1, así que pve1 debe seguir encendido. Ya iniciaste una VM en la lección 1.',
        'Con pve3 apagado, escribe `/pve vm iniciar db1`.',
      ],
      question: 'Un clúster tiene solo dos nodos, con un voto cada uno. Uno falla. ¿El otro tiene quórum?',
      answers: {
        a: {
          text: 'No: uno de dos no es más de la mitad.',
          feedback: 'Por eso la alta disponibilidad requiere tres nodos, o dos y un QDevice que aporte el tercer voto.',
        },
        b: {
          text: 'Sí: basta la mitad de los votos.',
          feedback: 'Si bastara la mitad, un cable roto dejaría dos lados con quórum.',
        },
        c: { text: 'Sí, si es el nodo que creó el clúster.', feedback: 'Ese nodo tiene un voto, como cualquier otro.' },
      },
    },
  },
}
