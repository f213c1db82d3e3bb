/**
 * Replaces the advice and the button of a finding that a running job is taking care of, for the command `health`. For
 * example, a node that `node update` has not reached yet needs no button "Update".
 *
 * Only what people see changes. Programs go on reading the usual fields and buttons.
 */
import { shortJobId } from '../../core/job-id.ts'
import { interpolate, type Language } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import { actTexts } from '../incidents/own-acts.ts'
import type { Summary } from './cards.ts'
import type { FindingKind } from './check.ts'
import type { Disturbance } from './disturbances.ts'
import { rulesByKind } from './explained.ts'
import type { ListedFinding } from './report.ts'

/**
 * The kinds that end with the job that explains them. Ceph's findings only refer to `ceph status`, which knows the
 * jobs.
 */
const passingKinds = [
  'version-behind',
  'reboot-pending',
  'scheduler-stopped',
  'ha-lrm-stopped',
  'ha-crm-stopped',
  'replication-late',
  'replication-failed',
  'lock-stale',
]

/** @param jobs what each running job does, by its id */
export function buildCardWithJobs(
  summary: Summary,
  jobs: ReadonlyMap<string, Disturbance>,
  language: Language,
  buildCard: (summary: Summary) => Message,
): Message {
  // Cards group findings by the identity of their kind, so each changed kind is created only once.
  const changedKinds = new Map<string, FindingKind>()

  function leaveToJob(listed: ListedFinding): ListedFinding {
    const { kind, finding } = listed
    const explains = passingKinds.includes(kind.id) ? rulesByKind.get(kind.id) : undefined
    const [jobId] = [...jobs].find(([, work]) => explains?.(work, finding)) ?? []
    if (jobId === undefined) return listed

    const key = `${kind.id} ${jobId}`
    const advice = interpolate(actTexts[language].wait, { id: shortJobId(jobId) })
    if (!changedKinds.has(key)) changedKinds.set(key, { ...kind, [language]: { says: kind[language].says, advice } })

    const { fix: _, ...withoutFix } = finding
    return { ...listed, kind: changedKinds.get(key)!, finding: withoutFix }
  }

  const card = buildCard(summary)
  const active = summary.active.map(leaveToJob)
  if (changedKinds.size === 0) return card

  const { abridged } = buildCard({ ...summary, active })
  return abridged ? { ...card, abridged } : card
}
