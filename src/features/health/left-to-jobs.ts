/**
 * Tells users of the `health` command to wait if a running job is already taking care of a finding, instead of showing
 * the usual advice and fix button. For example, a node that `node update` hasn't reached yet doesn't need an "Update"
 * button.
 */
import { shortJobId } from '../../core/job-id.ts'
import { interpolate, type Language } from '../../core/language.ts'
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
 * Returns a summary in which each finding that a running job explains has no fix, and advises waiting for that job.
 *
 * @param jobs The effects of each running job, by job ID.
 */
export function leaveFindingsToJobs(
  summary: Summary,
  jobs: ReadonlyMap<string, Disturbance>,
  language: Language,
): Summary {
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

  return { ...summary, active: summary.active.map(leaveToJob) }
}
