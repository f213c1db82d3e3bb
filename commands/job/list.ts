/**
 * The `job list` command, which lists the jobs of the channel's cluster, or of all clusters that the user may see. The
 * next few scheduled jobs come first, followed by the other jobs, newest first.
 */
import { z } from 'zod'
import { jobTones, timeCells } from '../../src/core/cards/marks.ts'
import { type Answer, answer, defineCommand } from '../../src/core/command.ts'
import { shortJobId } from '../../src/core/job-id.ts'
import { interpolate } from '../../src/core/language.ts'
import { type Cell, tableOf } from '../../src/core/table.ts'
import { timestampMarkup } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'
import { listScheduledJobs, listVisibleJobs, visibleJobs } from '../../src/orders/job.ts'

const maxJobs = 20
/** How many scheduled jobs to show above the other jobs. The limit leaves room for those. */
const maxScheduledAbove = 5

export default defineCommand({
  aliases: { es: ['listar'] },
  role: 'viewer',
  risk: 'reads',
  pools: 'shown',
  cluster: false,
  args: z.object({ live: arg.boolean().prefault('false'), scheduled: arg.boolean().prefault('false') }),
  text: {
    en: {
      summary: 'List the jobs, newest first',
      act: 'List jobs',
      args: { live: 'Only jobs that are queued or running', scheduled: 'Only jobs that wait for their time' },
      strings: {
        title: '{count} jobs',
        live: '{count} not finished',
        failed: '{count} failed',
        scheduled: '{count} scheduled',
        scheduledFor: 'scheduled for {time}',
        moreScheduled: 'The next {shown} of {count} scheduled jobs are shown.',
        seeScheduled: 'To see more: `job list scheduled:true`',
        noneScheduled: 'No job is scheduled. To schedule one, add a time to its command, such as `at:02:00`.',
        noneFailed: 'none failed',
        none: 'No jobs yet. A command such as `vm create NAME` starts one.',
        noneLive: 'No job is queued or running. To see all: `job list`.',
        what: 'Task',
        when: 'Requested',
        who: 'By',
        place: 'position {position}',
      },
    },
    es: {
      summary: 'Listar los trabajos, los más recientes primero',
      act: 'Ver los trabajos',
      args: { live: 'Solo los trabajos en cola o en ejecución', scheduled: 'Solo los trabajos que esperan su hora' },
      strings: {
        title: '{count} trabajos',
        live: '{count} sin terminar',
        failed: '{count} fallidos',
        scheduled: '{count} con hora programada',
        scheduledFor: 'programado para el {time}',
        moreScheduled: 'Se muestran los próximos {shown} de {count} trabajos programados.',
        seeScheduled: 'Para ver más: `job list scheduled:true`',
        noneScheduled:
          'No hay trabajos programados. Para programar uno, agrega una hora a su comando, como `at:02:00`.',
        noneFailed: 'sin fallas',
        none: 'Todavía no hay trabajos. Un comando como `vm create NAME` inicia uno.',
        noneLive: 'Ningún trabajo está en cola ni en ejecución. Para ver todos: `job list`.',
        what: 'Tarea',
        when: 'Solicitado',
        who: 'Por',
        place: 'posición {position}',
      },
    },
  },
  phrases: {
    en: [
      'jobs',
      ['(running|pending) jobs', 'live:true'],
      ['(scheduled jobs|what is scheduled)', 'scheduled:true'],
      '(is it done|progress|are you done)',
      '(migration|backup|clone|download|restore|update) (progress|running)',
      '(migration|clone|download|restore) (status|failed|stuck)',
    ],
    es: [
      '(trabajos|ya terminó|cuánto falta)',
      'cómo va la migración',
      ['(trabajos programados|qué hay programado)', 'scheduled:true'],
    ],
  },
  examples: [
    { input: 'job list', answers: true },
    { input: 'job list live:true', answers: true },
    { input: 'job list scheduled:true', answers: true },
  ],
  async plan({ args, cluster, channel, caller, translate, strings, services }) {
    const { labels, jobStates, common } = strings
    const lookup = { services, caller, channel }
    const filter = { live: args.live, limit: maxJobs }
    // Load the regular and the scheduled jobs. An empty `cluster` means all clusters.
    const regularJobs = args.scheduled
      ? []
      : await listVisibleJobs(lookup, cluster === '' ? filter : { ...filter, cluster })

    const allScheduled = args.live && !args.scheduled ? [] : await listScheduledJobs(services.jobs)
    const inCluster = allScheduled.filter((job) => cluster === '' || job.cluster === cluster)
    const scheduled = await visibleJobs(lookup, inCluster)
    const nextScheduled = scheduled.slice(0, args.scheduled ? maxJobs : maxScheduledAbove)

    const shownJobs = [...nextScheduled, ...regularJobs]
    if (shownJobs.length === 0) {
      const title = translate('title', { count: 0 })
      if (args.scheduled) return answer({ title, text: translate('noneScheduled') })
      return answer({ title, text: translate(args.live ? 'noneLive' : 'none') })
    }

    const times = timeCells(
      shownJobs.map(({ createdAt }) => createdAt),
      caller,
    )
    const rows = shownJobs.map((job, index) => {
      const { id, title, state, cluster: jobCluster, position, locks } = job
      const progress = state === 'running' ? job.progress : undefined
      const details = [
        job.isScheduled ? translate('scheduledFor', { time: timestampMarkup(job.dueAtMs!, caller) }) : jobStates[state],
        progress && interpolate(common.stepOf, { step: progress.step, of: progress.of }),
        progress?.percent !== undefined && `${progress.percent} %`,
        position !== undefined && translate('place', { position }),
      ].filter(Boolean)
      // If the job is waiting for a lock, show which job holds it.
      const lockOwner = locks.find(({ owner }) => owner !== undefined && owner !== id)?.owner
      const stateCell: Cell = { text: details.join(', '), tone: jobTones[state] }
      if (lockOwner !== undefined) {
        stateCell.short = `${stateCell.text}, ${shortJobId(lockOwner)}`
        stateCell.text += `, ${lockOwner}`
      }
      const idCell = { text: id, short: shortJobId(id) }
      return [title, stateCell, times[index]!, idCell, services.access.nameOf(job.requester), jobCluster]
    })

    // Summarize the list in the title, such as "5 jobs: 1 scheduled, 2 failed".
    const liveCount = regularJobs.filter(({ endedAt }) => endedAt === undefined).length
    const failedCount = shownJobs.filter(({ state }) => state === 'failed').length
    const summaryParts: string[] = []
    if (scheduled.length > 0) summaryParts.push(translate('scheduled', { count: scheduled.length }))
    if (liveCount > 0) summaryParts.push(translate('live', { count: liveCount }))
    if (failedCount > 0) summaryParts.push(translate('failed', { count: failedCount }))

    const card: Answer = {
      title: `${translate('title', { count: scheduled.length + regularJobs.length })}: ${summaryParts.join(', ') || translate('noneFailed')}`,
      table: tableOf(
        [translate('what'), labels.status, translate('when'), common.job, translate('who'), labels.cluster],
        rows,
      ),
    }
    if (nextScheduled.length < scheduled.length) {
      card.text = translate('moreScheduled', { shown: nextScheduled.length, count: scheduled.length })
      if (!args.scheduled) card.text += ` ${translate('seeScheduled')}`
    }
    return answer(card)
  },
})
