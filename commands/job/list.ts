import { z } from 'zod'
import { arg } from '../../src/core/args.ts'
import { jobTones, timeCells } from '../../src/core/cards/marks.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { visibleJobs } from '../../src/core/job.ts'
import { shortJobId } from '../../src/core/job-id.ts'
import { fill } from '../../src/core/language.ts'
import { type Cell, tableOf } from '../../src/core/table.ts'

const mostJobs = 20

/** Lists the jobs of the channel's cluster, or of all clusters that the asker may see. */
export default defineCommand({
  aliases: { es: ['listar'] },
  role: 'viewer',
  risk: 'reads',
  pools: 'shown',
  cluster: false,
  args: z.object({ live: arg.boolean().prefault('false') }),
  text: {
    en: {
      summary: 'List the jobs, newest first',
      args: { live: 'Only jobs that are queued or running' },
      words: {
        title: '{count} jobs',
        live: '{count} not finished',
        failed: '{count} failed',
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
      args: { live: 'Solo los trabajos en cola o en ejecución' },
      words: {
        title: '{count} trabajos',
        live: '{count} sin terminar',
        failed: '{count} fallidos',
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
      '(is it done|progress|are you done)',
      '(migration|backup|clone|download|restore|update) (progress|running)',
      '(migration|clone|download|restore) (status|failed|stuck)',
    ],
    es: ['(trabajos|ya terminó|cuánto falta)', 'cómo va la migración'],
  },
  examples: [
    { say: 'job list', answers: true },
    { say: 'job list live:true', answers: true },
  ],
  async plan({ args, cluster, channel, asker, say, services }) {
    const { labels, jobStates, say: shared } = services.words[asker.language]
    const filter = { live: args.live, most: mostJobs }
    const listed = await services.jobs.list(cluster === '' ? filter : { ...filter, cluster })
    const seen = await visibleJobs({ services, asker, channel }, listed)
    if (seen.length === 0)
      return answer({ title: say('title', { count: 0 }), text: say(args.live ? 'noneLive' : 'none') })

    const times = timeCells(
      seen.map(({ createdAt }) => createdAt),
      asker,
    )
    const rows = seen.map((job, index) => {
      const { id, title, state, cluster: place, position, locks } = job
      const progress = state === 'running' ? job.progress : undefined
      const details = [
        jobStates[state],
        progress && fill(shared.stepOf, { step: progress.step, of: progress.of }),
        progress?.percent !== undefined && `${progress.percent} %`,
        position !== undefined && say('place', { position }),
      ].filter(Boolean)
      const lockOwner = locks.find(({ owner }) => owner !== undefined && owner !== id)?.owner
      const stateCell: Cell = { text: details.join(', '), tone: jobTones[state] }
      if (lockOwner !== undefined) {
        stateCell.short = `${stateCell.text}, ${shortJobId(lockOwner)}`
        stateCell.text += `, ${lockOwner}`
      }
      return [
        { text: id, short: shortJobId(id) },
        title,
        stateCell,
        services.access.nameOf(job.requester),
        times[index]!,
        place,
      ]
    })

    const liveCount = seen.filter(({ endedAt }) => endedAt === undefined).length
    const failedCount = seen.filter(({ state }) => state === 'failed').length
    const verdicts: string[] = []
    if (liveCount > 0) verdicts.push(say('live', { count: liveCount }))
    if (failedCount > 0) verdicts.push(say('failed', { count: failedCount }))
    return answer({
      title: `${say('title', { count: seen.length })}: ${verdicts.join(', ') || say('noneFailed')}`,
      table: tableOf([shared.job, say('what'), labels.status, say('who'), say('when'), labels.cluster], rows, [
        say('what'),
        labels.status,
        say('when'),
      ]),
    })
  },
})
