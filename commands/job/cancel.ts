/**
 * Removes a job from the queue, or stops its Proxmox task. The job's own card then lists what is left behind.
 *
 * A job is Quorum's unit of work, and may start several Proxmox tasks, each identified by a UPID. For a job that has
 * begun, this command only asks for the cancellation; the worker process that runs the job stops the task and cleans
 * up. A worker that is `unstoppable` lets its task end instead.
 */
import { z } from 'zod'
import { defineCommand, planAction } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { shortJobId } from '../../src/core/job-id.ts'
import { shellLine } from '../../src/core/shell.ts'
import { arg } from '../../src/core/values/args.ts'
import { findJob, requireJobOperator } from '../../src/orders/job.ts'

export default defineCommand({
  aliases: { es: ['cancelar'] },
  role: 'operator',
  risk: 'changes',
  pools: 'shown',
  cluster: false,
  args: z.object({ job: arg.job() }),
  positionals: ['job'],
  text: {
    en: {
      summary: 'Cancel a job that is scheduled, queued or running',
      args: { job: 'Job id' },
      strings: {
        title: 'Cancel: {title}',
        leftQueue: 'The job was still queued. Nothing was changed.',
        unscheduled: 'The job is no longer scheduled. Nothing was changed.',
        stopping: "The Proxmox task is being stopped. The job's own card will show what is left.",
        clickTask: 'Open the task {type} of node {node} in the task list at the bottom, then click "Stop"',
      },
    },
    es: {
      summary: 'Cancelar un trabajo programado, en cola o en ejecución',
      args: { job: 'Id del trabajo' },
      strings: {
        title: 'Cancelar: {title}',
        leftQueue: 'El trabajo todavía estaba en cola. No se cambió nada.',
        unscheduled: 'El trabajo ya no está programado. No se cambió nada.',
        stopping: 'Se está deteniendo la tarea de Proxmox. La tarjeta del trabajo mostrará qué queda.',
        clickTask: 'Abre la tarea {type} del nodo {node} en la lista de tareas de abajo, luego clic en «Stop»',
      },
    },
  },
  phrases: {
    en: [
      'cancel {job}',
      '(cancel|stop|kill) the (job|task)',
      'cancel',
      '(cancel|stop) the (backup|migration|download|clone|update)',
      'cancel the (reboot|shutdown|scheduled reboot|scheduled shutdown)',
    ],
    es: ['cancela el trabajo', 'cancela el (reinicio|apagado)'],
  },
  examples: [{ input: 'job cancel j-4f2a9c', refuses: 'unknown-job' }],
  async plan({ args, channel, caller, translate, services, path }) {
    const lookup = { services, caller, channel }
    const job = await findJob(lookup, args.job)
    await requireJobOperator(lookup, job, path)
    if (job.endedAt !== undefined) throw new UserError('already-ended', { job: job.id })

    const title = translate('title', { title: job.title })
    // A UPID is `UPID:node:pid:pstart:starttime:type:id:user:`.
    const tasks = job.upids.map((upid) => ({ upid, node: upid.split(':')[1] ?? '', type: upid.split(':')[5] ?? '' }))

    return planAction({
      title,
      fields: [{ name: services.strings[caller.language].common.job, value: job.id, short: shortJobId(job.id) }],
      explain: {
        shell: tasks.map(({ upid, node }) => shellLine`pvesh delete /nodes/${node}/tasks/${upid}`),
        clicks: tasks.map(({ type, node }) => translate('clickTask', { type, node })),
      },
      async act() {
        const result = await services.jobs.cancel(job.id, caller.identity)
        if (result === 'ended') throw new UserError('already-ended', { job: job.id })
        if (result === 'stopping') return { state: 'ok', title, text: translate('stopping'), job: job.id }
        return { state: 'ok', title, text: translate(job.isScheduled ? 'unscheduled' : 'leftQueue'), job: job.id }
      },
    })
  },
})
