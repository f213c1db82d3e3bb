import { checkAllOnline, checkRunning } from '../common-checks.ts'
import type { Finding, Lesson } from '../lesson.ts'
import { createVm, db1, protectWithHa, startVm, web1 } from '../starting-steps.ts'

export const twoNodesLost: Lesson = {
  id: 'two-nodes-lost',
  title: { en: 'Two nodes lost, and the way back', es: 'Dos nodos perdidos y el camino de vuelta' },
  start: {
    scenario: 'cluster',
    steps: [
      createVm(web1, 'pve2'),
      startVm(web1, 'pve2'),
      createVm(db1, 'pve3'),
      startVm(db1, 'pve3'),
      ...protectWithHa(web1, 'pve2:3,pve3:2,pve1:1'),
      { kind: 'cut-power', node: 'pve2' },
      { kind: 'cut-power', node: 'pve3' },
      { kind: 'wait', seconds: 120 },
    ],
  },
  terms: ['expected votes', 'single point of failure', 'UPS'],
  rightAnswer: 'a',
  check(facts): Finding[] {
    return [...checkAllOnline(facts), ...checkRunning(facts, web1), ...checkRunning(facts, db1)]
  },
  text: {
    en: {
      title: 'Two nodes lost, and the way back',
      explanation: [
        'pve2 and pve3 were on the same power strip, without a UPS: a single point of failure. It has just failed. web1 (with HA) and db1 (without) are down.',
        'pve1 is healthy, but has one vote of three. Without quorum it starts nothing, and HA cannot help.',
        'The way back has an order: first quorum, then the other nodes, then each service. Lowering the expected votes by force is a last resort: if the missing nodes are in fact running, it causes split brain.',
      ],
      goal: 'all three nodes are online, and web1 and db1 run.',
      steps: [
        'Look before you act: `/pve quorum`',
        'Speed up the clock with `/pve learn speed 10`, and bring one node back: `/pve learn restore pve2`',
        'Watch quorum return in `/pve status`. Then bring the other node back.',
        'Find out which VM does not come back by itself, and start it.',
      ],
      hints: [
        'The third node returns with `/pve learn restore pve3`. Then look at `/pve vm list`.',
        'HA starts web1 within a few minutes. Nothing starts db1, so type `/pve vm start db1`.',
      ],
      question:
        'The shop wants to keep quorum when any two nodes fail at once. With one vote each, how many nodes does it need?',
      answers: {
        a: {
          text: 'Five.',
          feedback:
            'Three of five are still a majority. For a small shop, separate power circuits and a UPS are the cheaper first step.',
        },
        b: { text: 'Four.', feedback: 'Two of four would be left: exactly half, which is no majority.' },
        c: { text: 'Three, with all VMs under HA.', feedback: 'web1 had HA and stayed down. HA needs quorum too.' },
      },
    },
    es: {
      title: 'Dos nodos perdidos y el camino de vuelta',
      explanation: [
        'pve2 y pve3 estaban en la misma regleta, sin UPS: un punto único de falla. La regleta acaba de fallar. web1 (con HA) y db1 (sin HA) están caídas.',
        'pve1 está sano, pero tiene un voto de tres. Sin quórum no inicia nada, y HA no puede ayudar.',
        'La recuperación tiene un orden: primero el quórum, luego los demás nodos y después cada servicio. Bajar a la fuerza los votos esperados es el último recurso: si los nodos que faltan en realidad siguen funcionando, provoca un split brain.',
      ],
      goal: 'que los tres nodos estén en línea, y que web1 y db1 funcionen.',
      steps: [
        'Observa antes de actuar: `/pve quorum`',
        'Acelera el reloj con `/pve aprender velocidad 10` y recupera un nodo: `/pve aprender reconectar pve2`',
        'Mira en `/pve estado` cómo vuelve el quórum. Luego recupera el otro nodo.',
        'Averigua qué VM no vuelve por sí sola e iníciala.',
      ],
      hints: [
        'El tercer nodo vuelve con `/pve aprender reconectar pve3`. Después mira `/pve vm listar`.',
        'HA inicia web1 en pocos minutos. Nada inicia db1, así que escribe `/pve vm iniciar db1`.',
      ],
      question:
        'La tienda quiere conservar el quórum aunque fallen dos nodos a la vez. Con un voto cada uno, ¿cuántos nodos necesita?',
      answers: {
        a: {
          text: 'Cinco.',
          feedback:
            'Tres de cinco siguen siendo mayoría. Para una tienda pequeña, el primer paso más barato es separar los circuitos eléctricos y poner un UPS.',
        },
        b: { text: 'Cuatro.', feedback: 'Quedarían dos de cuatro: justo la mitad, que no es mayoría.' },
        c: {
          text: 'Tres, con todas las VM en HA.',
          feedback: 'web1 tenía HA y siguió caída. HA también necesita quórum.',
        },
      },
    },
  },
}
