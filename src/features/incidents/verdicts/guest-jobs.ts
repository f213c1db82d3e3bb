/**
 * Adds to `why GUEST` what Quorum itself does or has done to the guest, and for whom.
 *
 * In the middle of `vm reboot web1`, Proxmox shows a stopped VM that no task has stopped. The job is then the cause, and
 * the advice to start the VM would get in its way.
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

/** A task of Quorum runs under its token. This puts in the person who asked for it, or who had it stopped. */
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

/** The field that names the guest's last job, if that has started, stopped or moved it within the last hour. */
export async function readLastJobFields({ services, cluster, caller }: Context, vmid: number): Promise<Field[]> {
  const isOnGuest: WorkFilter = ({ subjects }) => subjects.changes.includes(`guest:${vmid}`)
  const [job] = await bestEffort(services.work.listEnded(cluster, isOnGuest), 'the card claims nothing about jobs', [])
  if (!job || !isPowerOrMove(job) || Date.now() - job.endedAt! > recentMs) return []

  const hasResult = job.state === 'ok' || job.state === 'warning'
  return optionalField(actTexts[caller.language].lastJob, hasResult && describeJob(job, caller.language))
}

/** The forecast and the advice assume that nobody is at work, so the running job takes their place. */
export function deferToJob(card: Answer, job: OwnJob, { strings, language }: RenderContext): Answer {
  const { next, action } = strings.ha.outlook.labels
  const others = (card.fields ?? []).filter(({ name }) => name !== next && name !== action)
  const deferred = { ...card, fields: [{ name: action, value: adviseToFollow(job, language) }, ...others] }
  if (card.state === 'failed') deferred.state = 'warning'
  return deferred
}
