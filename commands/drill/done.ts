/**
 * The `drill done` command, which tells a drill to stop waiting for its node, either because the user has dealt with
 * the node or because it won't come back today.
 *
 * A drill (workers/drills/drill.ts) makes a node fail on purpose. If it can't bring the node back automatically, it
 * asks for help in the chat and waits. This command stores the reply that the drill is waiting for, and fails if the
 * drill hasn't asked.
 */
import { z } from 'zod'
import { defineCommand, planAction } from '../../src/core/command.ts'
import { findRunningDrill } from '../../src/features/drills/find.ts'

export default defineCommand({
  aliases: { es: ['listo'] },
  role: 'operator',
  risk: 'changes',
  args: z.object({}),
  text: {
    en: {
      summary: 'Tell a drill that its node is handled, so that it stops waiting',
      act: 'Continue the drill',
      args: {},
      strings: {
        title: 'Drill {id}: stop waiting',
        done: 'Drill {id} stops waiting',
        text: 'If the node is back, the drill continues to its end. If not, it ends with a report, and the people on call are told that the node is down.',
      },
      errors: {
        'no-drill': { says: 'No drill is running in {cluster}.', hint: 'drill history' },
        'not-waiting': {
          says: 'Drill {id} is not waiting for a person. It restores the node by itself, and asks for help if it cannot. To end it early: drill abort',
          hint: 'job show {job}',
        },
      },
    },
    es: {
      summary: 'Avisar a un simulacro que alguien se encargó de su nodo, para que deje de esperar',
      act: 'Continuar el simulacro',
      args: {},
      strings: {
        title: 'Simulacro {id}: dejar de esperar',
        done: 'El simulacro {id} deja de esperar',
        text: 'Si el nodo volvió, el simulacro sigue hasta el final. Si no, termina con un informe, y se avisa a la guardia que el nodo está apagado.',
      },
      errors: {
        'no-drill': 'En {cluster} no hay ningún simulacro en ejecución.',
        'not-waiting':
          'El simulacro {id} no está esperando a una persona. Restaura el nodo por sí mismo, y pide ayuda si no puede. Para terminarlo antes: drill abort',
      },
    },
  },
  phrases: {
    en: ['finish the drill'],
    es: ['simulacro listo'],
  },
  examples: [{ input: 'drill done', refuses: 'no-drill' }],
  async plan({ cluster, translate, services, caller, userError }) {
    const runningDrill = await findRunningDrill(services, cluster)
    if (!runningDrill) throw userError('no-drill', { cluster })

    const { id, job } = runningDrill
    return planAction({
      title: translate('title', { id }),
      fields: [],
      warnings: [],
      explain: { shell: [], clicks: [] },
      async act() {
        const result = await services.drills.markHandled(id, caller.identity)
        if (result === 'not-asked') throw userError('not-waiting', { id, job: job.id })
        return { state: 'ok', title: translate('done', { id }), text: translate('text') }
      },
    })
  },
})
