/**
 * Evaluates the data that `quorum check` has collected and builds its report. `--json` prints the report as is, so
 * scripts rely on its fields, which are documented in docs/guide/check.md.
 *
 * A cluster is only `sound` if there are no findings and every check could be read, so a missing privilege makes it
 * `incomplete`. `unread` also lists what no account could read, such as the file systems of a VM without an agent. The
 * effect of a node failure is a prediction rather than a finding, since a guest without HA is often meant to stay down.
 */
import { anyNodeImpactCard, type PredictedLoss } from '../../cluster/ha/prediction/any-node-card.ts'
import { rateSurvival } from '../../cluster/ha/prediction/impact-card.ts'
import { nameOutlookGuests } from '../../cluster/ha/prediction/outlook.ts'
import { interpolate, type Locale } from '../../core/language.ts'
import { timestampsAsText } from '../../core/time.ts'
import { describeUnknowns, isFullyRead, joinSubjects, type Summary } from '../../features/health/cards.ts'
import { describeSharedCause, findSharedFix, groupByCause, maxNamesPerCause } from '../../features/health/causes.ts'
import { findingSeverities } from '../../features/health/check.ts'
import { describeFinding, type LineContext } from '../../features/health/describe-finding.ts'
import { describeFileSystemCoverage } from '../../features/health/file-systems/coverage.ts'
import type { ListedFinding } from '../../features/health/report.ts'
import { texts as healthTexts } from '../../features/health/texts.ts'
import { type CheckFinding, listOutageFindings } from './outages.ts'
import type { ClusterSurvey } from './read-cluster.ts'
import { chatTexts, texts } from './texts.ts'

export const exitCodes = { sound: 0, findings: 1, failed: 2, incomplete: 3 } as const

export interface ImpactSummary {
  node: string
  state: ReturnType<typeof rateSurvival>
  text: string
  /** The predicted outcome for each guest, such as `{ sid: 'vm:100', outcome: 'down' }`. */
  guests: { sid: string; outcome: string }[]
}

export interface CheckReport {
  result: Exclude<keyof typeof exitCodes, 'failed'>
  cluster: string
  version: string
  nodeCount: number
  guestCount: number
  /** The findings, most severe first. */
  findings: CheckFinding[]
  /** What would happen if each node failed, worst first. */
  impact: ImpactSummary[]
  /** Descriptions of what couldn't be checked. */
  unread: string[]
  /** `false` if a check couldn't be read. */
  isComplete: boolean
}

/** Whether findings with the same cause are merged into one entry of the report, or each has its own. */
export type Grouping = 'by-cause' | 'none'

/** Builds the report from the collected data. `version` is the Proxmox VE version. */
export function judgeCluster(survey: ClusterSurvey, version: string, locale: Locale, grouping: Grouping): CheckReport {
  const { health, resources, losses } = survey
  const lineContext = { ...locale, checkedAtMs: health.checkedAtMs }
  const outages = listOutageFindings(survey, locale.language)
  const groups =
    grouping === 'by-cause' ? groupByCause(health.active, lineContext) : health.active.map((listed) => [listed])
  const findings = [
    ...outages,
    ...groups.map((group) => limitToOwnVote(toCheckFinding(group, lineContext), survey, locale)),
  ].sort((a, b) => findingSeverities.indexOf(a.severity) - findingSeverities.indexOf(b.severity))

  const unreadLosses = listUnreadLosses(survey, locale)
  // With only one address, we can never read the other nodes' view of a QDevice (`out-of-reach`). That would fail every
  // daily run, whatever the user does, so it is only listed in `unread`.
  const unknowns = health.unknowns.filter(({ reason }) => reason !== 'out-of-reach')
  const hasReadAll = unreadLosses.length === 0 && isFullyRead({ ...health, unknowns })
  const resultIfNoFindings = hasReadAll ? 'sound' : 'incomplete'
  return {
    result: findings.length > 0 ? 'findings' : resultIfNoFindings,
    cluster: health.cluster,
    version,
    nodeCount: resources.nodes.length,
    guestCount: resources.guests.filter(({ template }) => !template).length,
    findings,
    impact: losses.isKnown ? describeLosses(losses.value, locale) : [],
    unread: [...listUnreadHealth(health, locale), ...unreadLosses],
    isComplete: hasReadAll,
  }
}

/** Converts one health finding, or several with the same cause, into a single entry of the report. */
function toCheckFinding(group: readonly ListedFinding[], context: LineContext): CheckFinding {
  const { kind, finding, check } = group[0]!
  let text = group.length === 1 ? describeFinding(group[0]!, context) : describeSharedCause(group, context)
  // For a group, suggest one command that fixes them all, or else the `health` command for that check.
  if (group.length > 1 && finding.fix !== undefined) {
    const fix = group.length <= maxNamesPerCause ? findSharedFix(group) : undefined
    text += ` \`/pve ${fix?.line ?? `health ${check.id}`}\``
  }

  const topic = check.title[context.language]
  return { kind: kind.id, severity: kind.severity, subject: finding.subject, topic, text: timestampsAsText(text) }
}

/**
 * Rewords findings about QDevice votes in a two-node cluster. Their usual text speaks for the whole cluster, but we
 * only queried one of the nodes.
 */
function limitToOwnVote(finding: CheckFinding, { node, partner }: ClusterSurvey, { language }: Locale): CheckFinding {
  if (partner === undefined || !['votes-too-few', 'qdevice-disconnected'].includes(finding.kind)) return finding
  return { ...finding, text: interpolate(texts[language].lacksVote, { node, partner }) }
}

function describeLosses(losses: readonly PredictedLoss[], { language }: Locale): ImpactSummary[] {
  if (losses.length === 0) return []

  // Reuse the chat's impact card, which has one field per node, worst first.
  const context = { language, strings: chatTexts[language] }
  const { fields = [] } = anyNodeImpactCard(losses, context)
  return fields.map(({ name: node, value: text }) => {
    const { stop, facts } = losses.find((loss) => loss.stop.impact.node === node)!
    const guests = stop.impact.predictions.map(({ sid, outcome }) => ({ sid, outcome }))
    const state = rateSurvival(stop, facts)
    // The nodes that we couldn't query, but that the prediction assumes to have the QDevice's vote.
    const { assumedNodes } = stop.impact.after
    // Add a note if keeping quorum depends on a QDevice vote on a node that we couldn't query.
    if (!assumedNodes || !stop.objections.includes('quorum-unknown')) return { node, state, text, guests }

    // The card's text then only mentions quorum, so name the guests that stay down either way. They decide the state.
    const lines = [text]
    const downGuests = stop.impact.predictions
      .filter(({ outcome }) => outcome === 'down' || outcome === 'waits')
      .map(({ sid, name }) => ({ guest: sid, name }))
    if (state === 'failed' && downGuests.length > 0)
      lines.push(interpolate(texts[language].withoutService, { guests: nameOutlookGuests(downGuests, context) }))
    lines.push(interpolate(texts[language].unaskedVote, { nodes: assumedNodes.join(', ') }))
    return { node, state, text: lines.join('\n'), guests }
  })
}

/**
 * Returns the texts that explain failed reads. We replace the one for a missing privilege, because it refers users to
 * `doctor`, which needs a Quorum installation.
 */
const getReasonTexts = ({ language }: Locale) => ({
  ...healthTexts[language].reasons,
  privilege: texts[language].privilege,
})

function listUnreadHealth(health: Summary, locale: Locale): string[] {
  const lines = describeUnknowns(health, locale, getReasonTexts(locale))

  const { fileSystemReadings, checkedAtMs } = health
  if (Object.values(fileSystemReadings).some(({ gap }) => gap !== undefined)) {
    lines.push(describeFileSystemCoverage(fileSystemReadings, checkedAtMs, locale).join(' '))
  }
  return lines
}

function listUnreadLosses({ health, losses }: ClusterSurvey, locale: Locale): string[] {
  const strings = texts[locale.language]
  if (!losses.isKnown) {
    const reason = interpolate(getReasonTexts(locale)[losses.reason.kind], { detail: losses.reason.detail })
    return [interpolate(strings.unreadImpact, { subjects: health.cluster, reason })]
  }
  const uncertainNodes = losses.value.filter(isUncertain).map(({ stop }) => stop.impact.node)
  if (uncertainNodes.length === 0) return []

  const values = { subjects: joinSubjects(uncertainNodes, locale.language), reason: strings.unreadPrediction }
  return [interpolate(strings.unreadImpact, values)]
}

/**
 * Returns whether a prediction depends on something that we couldn't read: quorum, Ceph or a guest's outcome. A QDevice
 * vote that we had to assume doesn't count, because `describeLosses` adds a note for it.
 */
const isUncertain = ({ stop: { impact, cephLoss, objections } }: PredictedLoss): boolean =>
  (objections.includes('quorum-unknown') && !impact.after.assumedNodes) ||
  cephLoss.verdict === 'unknown' ||
  impact.predictions.some(({ outcome }) => outcome === 'unknown')
