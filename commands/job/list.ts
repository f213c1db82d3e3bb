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
import { examples, phrases, text } from './list.text.ts'

const maxJobs = 20
/** How many scheduled jobs to show above the other jobs. The limit leaves room for those. */
const maxScheduledAbove = 5

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  pools: 'shown',
  scope: 'no-cluster',
  args: z.object({ live: arg.boolean().prefault('false'), scheduled: arg.boolean().prefault('false') }),
  text,
  phrases,
  examples,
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
