import { checkRunning, findVm } from '../common-checks.ts'
import type { Finding, Lesson } from '../lesson.ts'
import { createVm, db1, startVm, waitForStatistics, web1 } from '../starting-steps.ts'

const notMoved = {
  en: 'web1 is still on pve1. Migrate it to pve2 or pve3.',
  es: 'web1 sigue en pve1. Mígrala a pve2 o a pve3.',
}

export const whyConverge: Lesson = {
  id: 'why-converge',
  title: { en: 'Why converge', es: 'Por qué converger' },
  start: {
    scenario: 'cluster',
    steps: [createVm(web1, 'pve1'), startVm(web1, 'pve1'), createVm(db1, 'pve2'), waitForStatistics],
  },
  terms: ['hyperconvergence', 'hypervisor', 'VM', 'node', 'cluster', 'migration'],
  rightAnswer: 'b',
  check(facts): Finding[] {
    const missing = [...checkRunning(facts, db1), ...checkRunning(facts, web1)]
    if (findVm(facts, web1)?.node === 'pve1') missing.push(notMoved)
    return missing
  },
  text: {
    en: {
      title: 'Why converge',
      explanation: [
        'A small shop has one server for its website and another for its database. Both are idle most of the day, and whenever one needs a repair, the shop stops selling.',
        'A hypervisor runs each service in a virtual machine (VM), several on one server. Servers that work together are the nodes of a cluster, and a VM can move between them. When the same nodes provide computing, storage and network, all managed from one place, that is hyperconvergence.',
        'You have three simulated nodes of your own, so you cannot break anything real. Each lesson prepares them afresh. Today pve1 needs maintenance, and the website web1 runs on it.',
      ],
      goal: 'the database db1 runs, and web1 runs on a node other than pve1.',
      steps: [
        'See which VMs exist and where they are: `/pve vm list`',
        'Start the database: `/pve vm start db1`',
        'Move the website without stopping it: `/pve vm migrate web1 pve2`',
      ],
      hints: [
        'Type each command in the chat, and wait until its card shows that it has finished. `/pve vm list` shows what has changed.',
        'Two commands are enough: `/pve vm start db1` and `/pve vm migrate web1 pve2`.',
      ],
      question: 'What has the shop gained by running its website in a cluster?',
      answers: {
        a: {
          text: 'The website runs three times as fast.',
          feedback: 'A VM runs on one node at a time and uses only the processors of that node.',
        },
        b: {
          text: 'A server can be repaired while the website stays up.',
          feedback:
            'The service is no longer tied to one server: pve1 can now be switched off, and web1 keeps running.',
        },
        c: {
          text: 'It no longer needs backups of its data.',
          feedback: 'A cluster does not bring back a deleted file. Only a backup does.',
        },
      },
    },
    es: {
      title: 'Por qué converger',
      explanation: [
        'Una tienda pequeña tiene un servidor para su sitio web y otro para su base de datos. Ambos pasan casi todo el día desocupados y, cada vez que hay que reparar uno, la tienda deja de vender.',
        'Un hipervisor ejecuta cada servicio en una máquina virtual (VM), varias en un mismo servidor. Los servidores que trabajan juntos son los nodos de un clúster, y una VM puede pasar de uno a otro. Cuando los mismos nodos aportan cómputo, almacenamiento y red, y todo se administra desde un solo lugar, se habla de hiperconvergencia.',
        'Tienes tres nodos simulados solo para ti, así que no puedes dañar nada real. Cada lección los prepara de nuevo. Hoy pve1 necesita mantenimiento, y ahí funciona el sitio web, web1.',
      ],
      goal: 'que la base de datos db1 funcione, y que web1 funcione en un nodo que no sea pve1.',
      steps: [
        'Mira qué VM hay y dónde están: `/pve vm listar`',
        'Inicia la base de datos: `/pve vm iniciar db1`',
        'Mueve el sitio web sin detenerlo: `/pve vm migrar web1 pve2`',
      ],
      hints: [
        'Escribe cada comando en el chat y espera a que su tarjeta indique que terminó. Con `/pve vm listar` ves qué cambió.',
        'Bastan dos comandos: `/pve vm iniciar db1` y `/pve vm migrar web1 pve2`.',
      ],
      question: '¿Qué ganó la tienda al tener su sitio web en un clúster?',
      answers: {
        a: {
          text: 'El sitio funciona tres veces más rápido.',
          feedback: 'Una VM funciona en un solo nodo a la vez y usa únicamente los procesadores de ese nodo.',
        },
        b: {
          text: 'Puede reparar un servidor sin cerrar el sitio.',
          feedback:
            'El servicio ya no depende de un servidor en particular: ahora puedes apagar pve1 y web1 sigue funcionando.',
        },
        c: {
          text: 'Ya no necesita respaldos de sus datos.',
          feedback: 'Un clúster no recupera un archivo borrado. Eso solo lo hace un respaldo.',
        },
      },
    },
  },
}
