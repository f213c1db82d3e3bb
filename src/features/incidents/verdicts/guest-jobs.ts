/**
 * Adds Quorum's own jobs to the reply of the `why` command: what Quorum is doing or has done, and for whom.
 *
 * For example, in the middle of `vm reboot web1`, Proxmox shows a stopped VM without a task that stopped it. The job is
 * then the real cause, and our usual advice to start the VM would interfere with it.
 */
import type { WithStrings } from '../../../cluster/guests/guest-command.ts'
import type { WhyFacts } from '../../../cluster/ha/why/why-facts.ts'
import type { Answer } from '../../../core/command.ts'
import { type Field, optionalField } from '../../../core/message.ts'
import { bestEffort } from '../../../core/observed.ts'
import { byWorker, type OwnJob, type WorkFilter } from '../../../core/work/own-work.ts'
import type { RenderContext } from '../cards/incident-lines.ts'
import { actTexts, adviseToFollow, describeJob } from '../own-acts.ts'

type Context = Pick<WithStrings<never>, 'cluster' | 'services' | 'caller'>

/**
 * Updates `facts` with the users who requested or stopped the guest's last task. Proxmox only knows that the task ran
 * under Quorum's API token.
 */
export async function namePeople(facts: WhyFacts, { services, cluster }: Context): Promise<void> {
  const { lastTask, lastFailed } = facts
  if (lastTask?.upid === undefined) return

  const job = await bestEffort(services.work.findByTask(cluster, lastTask.upid), "The token's user is named instead.")
  if (!job) return

  facts.lastTask = { ...lastTask, user: job.requesterName ?? job.requester }
  if (lastFailed && job.taskStoppedBy) lastFailed.stoppedBy = services.access.nameOf(job.taskStoppedBy)
}

const recentMs = 3600_000
const isPowerOrMove = byWorker('guest-power', 'guest-migrate', 'ha-move')

/** Returns a field describing the guest's last job, if that was a successful power action or move in the last hour. */
export async function readLastJobFields({ services, cluster, caller }: Context, vmid: number): Promise<Field[]> {
  const isOnGuest: WorkFilter = ({ subjects }) => subjects.changes.includes(`guest:${vmid}`)
  const [job] = await bestEffort(services.work.listEnded(cluster, isOnGuest), 'the card claims nothing about jobs', [])
  if (!job || !isPowerOrMove(job) || Date.now() - job.endedAt! > recentMs) return []

  const hasResult = job.state === 'ok' || job.state === 'warning'
  return optionalField(actTexts[caller.language].lastJob, hasResult && describeJob(job, caller.language))
}

/**
 * Replaces the reply's forecast and advice, which assume that no job is running, with the advice to follow the job.
 * Also downgrades `failed` to `warning`.
 */
export function deferToJob(card: Answer, job: OwnJob, { strings, language }: RenderContext): Answer {
  const { next, action } = strings.ha.outlook.labels
  const otherFields = (card.fields ?? []).filter(({ name }) => name !== next && name !== action)
  // Powering the node on would interfere with the job.
  const actions = (card.actions ?? []).filter(({ line }) => !/^node (?:wake|recover) /.test(line ?? ''))
  const deferred = {
    ...card,
    actions,
    fields: [{ name: action, value: adviseToFollow(job, language) }, ...otherFields],
  }
  if (card.state === 'failed') deferred.state = 'warning'
  return deferred
}
