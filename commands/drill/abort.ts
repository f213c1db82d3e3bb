/**
 * The `drill abort` command, which ends the running drill (a deliberate node or storage failure) early.
 *
 * A drill runs as a job (workers/drills/drill.ts), so this command only has to cancel that job. The job undoes the
 * failure before it exits.
 */
import { z } from 'zod'
import { defineCommand, planAction } from '../../src/core/command.ts'
import { findRunningDrill } from '../../src/features/drills/find.ts'

export default defineCommand({
  aliases: { es: ['abortar'] },
  role: 'operator',
  risk: 'changes',
  args: z.object({}),
  text: {
    en: {
      summary: 'End the running drill early, and restore its node',
      act: 'Abort the drill',
      args: {},
      strings: {
        title: 'Abort drill {id}',
        done: 'Drill {id} is ending',
        nothing: 'It had not started. Nothing was done.',
        cannot:
          'A shutdown that has begun cannot be undone: the node goes down, and is powered on again at once. Guests that HA has moved stay there until they fail back. A storage is connected again at once.',
      },
      errors: { 'no-drill': { says: 'No drill is running in {cluster}.', hint: 'drill history' } },
    },
    es: {
      summary: 'Terminar antes el simulacro en ejecución y restaurar su nodo',
      act: 'Cancelar el simulacro',
      args: {},
      strings: {
        title: 'Abortar el simulacro {id}',
        done: 'El simulacro {id} está terminando',
        nothing: 'No había empezado. No se hizo nada.',
        cannot:
          'Un apagado que ya empezó no se puede deshacer: el nodo se apaga y se enciende otra vez enseguida. Los guests que HA movió se quedan ahí hasta que vuelvan (failback). Un almacenamiento se conecta otra vez enseguida.',
      },
      errors: { 'no-drill': 'En {cluster} no hay ningún simulacro en ejecución.' },
    },
  },
  phrases: {
    en: ['(abort|stop|end) the (drill|failover test|test)'],
    es: ['(abortar|detener) el simulacro'],
  },
  examples: [{ input: 'drill abort', refuses: 'no-drill' }],
  async plan({ cluster, translate, services, caller, userError }) {
    const runningDrill = await findRunningDrill(services, cluster)
    if (!runningDrill) throw userError('no-drill', { cluster })

    const { job, id } = runningDrill
    return planAction({
      title: translate('title', { id }),
      fields: [],
      warnings: [translate('cannot')],
      explain: { shell: [], clicks: [] },
      async act() {
        const result = await services.jobs.cancel(job.id, caller.identity)
        // The drill may have finished since we looked it up.
        if (result === 'ended') throw userError('no-drill', { cluster })
        return {
          state: 'ok',
          title: translate('done', { id }),
          text: translate(result === 'left-queue' ? 'nothing' : 'cannot'),
        }
      },
    })
  },
})
