/**
 * Tells users of the `health` command to wait if a running job is already taking care of a finding, instead of showing
 * the usual advice and fix button. For example, a node that `node update` hasn't reached yet doesn't need an "Update"
 * button.
 *
 * This only changes the `abridged` version of the message, which users see. API clients still get the usual fields and
 * buttons.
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
 * The kinds of finding that go away when the job that explains them finishes. Ceph's findings aren't listed, because
 * they only refer to `ceph status`, which takes jobs into account itself.
 */
const transientKinds = [
  'version-behind',
  'reboot-pending',
  'scheduler-stopped',
  'ha-lrm-stopped',
  'ha-crm-stopped',
  'replication-late',
  'replication-failed',
  'lock-stale',
]

/**
 * Builds the message with `buildCard`, and replaces its abridged version if running jobs explain some findings.
 *
 * @param jobs The effects of each running job, by job ID.
 */
export function buildCardWithJobs(
  summary: Summary,
  jobs: ReadonlyMap<string, Disturbance>,
  language: Language,
  buildCard: (summary: Summary) => Message,
): Message {
  // Findings are grouped by the object identity of their kind, so create each modified kind only once.
  const changedKinds = new Map<string, FindingKind>()

  function leaveToJob(listed: ListedFinding): ListedFinding {
    const { kind, finding } = listed
    const explains = transientKinds.includes(kind.id) ? rulesByKind.get(kind.id) : undefined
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
