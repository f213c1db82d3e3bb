import { sidOf } from '../../../cluster/guests/ha-state.ts'
import type { Guest } from '../../../proxmox/port.ts'
import type { DrillReport } from '../../drills/report/report.ts'
import { practiceCluster } from '../classroom/student.ts'
import { checkRunning, findVm, reportDeleted } from '../common-checks.ts'
import { type Finding, fillFinding, type Lesson, type LessonFacts } from '../lesson.ts'
import { createVm, protectWithHa, startVm, web1 } from '../starting-steps.ts'

const findings = {
  noShutdown: {
    en: 'No drill has yet shut down the node of web1 and seen web1 run elsewhere: `/pve drill run {node} kind:shutdown`',
    es: 'Falta un simulacro que apague el nodo de web1 y la vea funcionar en otro: `/pve simulacro ejecutar {node} kind:shutdown`',
  },
  noCrash: {
    en: 'web1 has not yet been recovered from a crash of its node: `/pve drill run {node} kind:power`',
    es: 'web1 todavía no se ha recuperado de una caída de su nodo: `/pve simulacro ejecutar {node} kind:power`',
  },
}

export const shutdownAndCrash: Lesson = {
  id: 'shutdown-and-crash',
  title: { en: 'A shutdown and a crash', es: 'Un apagado y una caída' },
  start: {
    scenario: 'cluster',
    steps: [createVm(web1, 'pve1'), startVm(web1, 'pve1'), ...protectWithHa(web1, 'pve1:3,pve2:2,pve3:1')],
  },
  terms: ['drill', 'downtime', 'fencing', 'watchdog'],
  rightAnswer: 'c',
  async check(facts): Promise<Finding[]> {
    const guest = findVm(facts, web1)
    if (!guest) return reportDeleted(web1)
    const reports = await facts.services.drills.list(practiceCluster)
    const kinds = reports.filter((report) => hasMoved(guest, report)).map(({ kind }) => kind)
    const hasShutDown = kinds.includes('shutdown') || kinds.includes('migrate')
    const hasCrashed =
      kinds.includes('power') || kinds.includes('network') || (await wasRecoveredInIncident(facts, guest))
    const missing = checkRunning(facts, web1)
    if (!hasShutDown) missing.push(fillFinding(findings.noShutdown, { node: guest.node }))
    if (!hasCrashed) missing.push(fillFinding(findings.noCrash, { node: guest.node }))
    return missing
  },
  text: {
    en: {
      title: 'A shutdown and a crash',
      explanation: [
        'You only know that HA works once you have tried it. A drill predicts what will happen, makes a node fail, measures the downtime and switches the node on again.',
        'A node that shuts down stops its VMs and tells the others. A node that loses power tells nobody: for all they know, it is still running web1.',
        'So HA waits. A node with HA guests that is cut off is reset by its own watchdog after about a minute. That guarantee is called fencing, and only after it is it safe to start web1 elsewhere. Which downtime do you expect to be longer?',
      ],
      goal: 'web1 runs again after a shutdown drill and after a crash of its node.',
      steps: [
        'Speed up the clock, to wait less: `/pve learn speed 10`',
        'Run the shutdown drill, confirm, and wait for its report: `/pve drill run pve1 kind:shutdown`',
        'Now with a power loss: `/pve drill run pve1 kind:power`',
        'Compare the two downtimes: `/pve drill history`',
      ],
      hints: [
        'Only one drill runs at a time, and it must hit the node that runs web1. `/pve ha status` shows which that is.',
        'When web1 is back on pve1, run the one that is missing: `/pve drill run pve1 kind:shutdown` or `/pve drill run pve1 kind:power`.',
      ],
      question: 'Why is web1 down for longer after a power loss?',
      answers: {
        a: {
          text: 'Its disk has to be copied to the other node.',
          feedback: 'The disk is on shared storage. Nothing is copied.',
        },
        b: {
          text: 'HA waits for a person to approve the failover.',
          feedback: 'You only confirmed the drill. HA acts by itself, also at night.',
        },
        c: {
          text: 'HA first has to be sure that the failed node no longer runs it.',
          feedback:
            'That wait is fencing. HA shortens an outage to minutes but does not prevent it, so migrate VMs before planned work.',
        },
      },
    },
    es: {
      title: 'Un apagado y una caída',
      explanation: [
        'Solo sabes que HA funciona cuando lo pruebas. Un simulacro predice qué pasará, hace fallar un nodo, mide el tiempo de caída y vuelve a encender el nodo.',
        'Un nodo que se apaga en orden detiene sus VM y avisa a los demás. Un nodo que pierde la energía no avisa: para los otros, podría seguir ejecutando web1.',
        'Por eso HA espera. A un nodo con guests en HA que queda aislado lo reinicia su propio watchdog tras cerca de un minuto. Esa garantía se llama fencing, y solo después es seguro iniciar web1 en otro nodo. ¿Qué caída crees que durará más?',
      ],
      goal: 'que web1 vuelva a funcionar tras un simulacro de apagado y tras una caída de su nodo.',
      steps: [
        'Acelera el reloj, para esperar menos: `/pve aprender velocidad 10`',
        'Ejecuta el simulacro de apagado, confirma y espera su informe: `/pve simulacro ejecutar pve1 kind:shutdown`',
        'Ahora con un corte de energía: `/pve simulacro ejecutar pve1 kind:power`',
        'Compara los dos tiempos de caída: `/pve simulacro historial`',
      ],
      hints: [
        'Solo se ejecuta un simulacro a la vez, y debe afectar al nodo donde funciona web1. `/pve ha estado` muestra cuál es.',
        'Cuando web1 vuelva a pve1, ejecuta el que falte: `/pve simulacro ejecutar pve1 kind:shutdown` o `/pve simulacro ejecutar pve1 kind:power`.',
      ],
      question: '¿Por qué web1 tarda más en volver tras un corte de energía?',
      answers: {
        a: {
          text: 'Hay que copiar su disco al otro nodo.',
          feedback: 'El disco está en almacenamiento compartido. No se copia nada.',
        },
        b: {
          text: 'HA espera a que una persona apruebe el failover.',
          feedback: 'Tú solo confirmaste el simulacro. HA actúa por su cuenta, también de noche.',
        },
        c: {
          text: 'HA primero debe asegurarse de que el nodo caído ya no la ejecuta.',
          feedback:
            'Esa espera es el fencing. HA reduce una caída a minutos, pero no la evita: antes de un trabajo planificado, migra las VM.',
        },
      },
    },
  },
}

const hasMoved = (guest: Guest, report: DrillReport): boolean =>
  report.guests.some(({ sid, from, to }) => sid === sidOf(guest) && to !== undefined && to !== from)

/** A student who cuts the node by hand gets an incident instead of a report. */
async function wasRecoveredInIncident({ services }: LessonFacts, guest: Guest): Promise<boolean> {
  const incidents = await services.incidents.list({ cluster: practiceCluster, most: 50 })
  return incidents.some(({ timeline }) => {
    const events = timeline.flatMap(({ event }) => event ?? [])
    const isCrash = events.some(({ kind, planned }) => kind === 'node.lost' && !planned)
    return isCrash && events.some((event) => event.kind === 'guest.recovered' && event.guest === sidOf(guest))
  })
}
