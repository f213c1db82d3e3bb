/**
 * Judges what `quorum check` has read, and words it. The result is printed as it is with `--json`, so its fields are
 * promised to programs; docs/guide/check.md describes them.
 *
 * A cluster is `sound` only without findings and without a failed read. `unread` also names what a healthy cluster
 * does not show, such as the file systems of a VM without an agent, or the backups to an auditor. What the failure of a node would do is a
 * prediction and no finding, since a guest without HA is often meant to stay down.
 */
import { anyNodeImpactCard, type PredictedLoss } from '../../cluster/ha/prediction/any-node-card.ts'
import { rateSurvival } from '../../cluster/ha/prediction/impact-card.ts'
import { interpolate, type Locale } from '../../core/language.ts'
import { timestampsAsText } from '../../core/time.ts'
import { describeUnknowns, isFullyRead, joinSubjects, type Summary } from '../../features/health/cards.ts'
import { describeSharedCause, findSharedFix, groupByCause, maxNamesPerCause } from '../../features/health/causes.ts'
import { findingSeverities } from '../../features/health/check.ts'
import { describeFileSystemCoverage } from '../../features/health/file-systems/coverage.ts'
import { describeFinding, type LineContext } from '../../features/health/finding-lines.ts'
import type { ListedFinding } from '../../features/health/report.ts'
import { texts as healthTexts } from '../../features/health/texts.ts'
import { type CheckFinding, findOutages } from './outages.ts'
import type { ClusterSurvey } from './read-cluster.ts'
import { chatTexts, texts } from './texts.ts'

export const exitCodes = { sound: 0, findings: 1, failed: 2, incomplete: 3 } as const

export interface ImpactSummary {
  node: string
  state: ReturnType<typeof rateSurvival>
  text: string
  guests: { sid: string; outcome: string }[]
}

export interface CheckReport {
  result: Exclude<keyof typeof exitCodes, 'failed'>
  cluster: string
  version: string
  nodeCount: number
  guestCount: number
  /** Worst first. */
  findings: CheckFinding[]
  /** Worst first. */
  impact: ImpactSummary[]
  unread: string[]
  /** False if a read has failed. */
  isComplete: boolean
}

/** On a `terminal`, findings with one cause are one finding, and predictions are worded as in the chat. */
export type OutputMode = 'program' | 'terminal'

export function judgeCluster(reading: ClusterSurvey, version: string, locale: Locale, reader: OutputMode): CheckReport {
  const { health, resources, losses } = reading
  const lineContext = { ...locale, checkedAtMs: health.checkedAtMs }
  const outages = findOutages(reading, locale.language)
  const groups =
    reader === 'terminal' ? groupByCause(health.active, lineContext) : health.active.map((listed) => [listed])
  const findings = [
    ...outages,
    ...groups.map((group) => limitToOwnVote(toCheckFinding(group, lineContext), reading, locale)),
  ].sort((a, b) => findingSeverities.indexOf(a.severity) - findingSeverities.indexOf(b.severity))

  const unreadLosses = listUnreadLosses(reading, locale)
  // With one address, the other nodes' view of a QDevice can never be read. It is listed, and fails no daily run.
  const unknowns = health.unknowns.filter(
    (unknown) => !isHiddenFromAuditor(unknown) && unknown.reason !== 'out-of-reach',
  )
  const hasReadAll = unreadLosses.length === 0 && isFullyRead({ ...health, unknowns })
  const withoutFindings = hasReadAll ? 'sound' : 'incomplete'
  return {
    result: findings.length > 0 ? 'findings' : withoutFindings,
    cluster: health.cluster,
    version,
    nodeCount: resources.nodes.length,
    guestCount: resources.guests.filter(({ template }) => !template).length,
    findings,
    impact: losses.isKnown ? describeLosses(losses.value, locale, reader) : [],
    unread: [...listUnreadHealth(health, locale), ...unreadLosses],
    isComplete: hasReadAll,
  }
}

function toCheckFinding(group: readonly ListedFinding[], context: LineContext): CheckFinding {
  const { kind, finding, check } = group[0]!
  let text = group.length === 1 ? describeFinding(group[0]!, context) : describeSharedCause(group, context)
  if (group.length > 1 && finding.fix !== undefined) {
    const fix = group.length <= maxNamesPerCause ? findSharedFix(group) : undefined
    text += ` \`/pve ${fix?.line ?? `health ${check.id}`}\``
  }

  const topic = check.title[context.language]
  return { kind: kind.id, severity: kind.severity, subject: finding.subject, topic, text: timestampsAsText(text) }
}

/** These findings speak of the whole cluster, and only one node of the pair was asked. */
function limitToOwnVote(finding: CheckFinding, { node, partner }: ClusterSurvey, { language }: Locale): CheckFinding {
  if (partner === undefined || !['votes-too-few', 'qdevice-disconnected'].includes(finding.kind)) return finding
  return { ...finding, text: interpolate(texts[language].lacksVote, { node, partner }) }
}

/** Proxmox lists backups only to those who may also make and delete them, so no token that only reads can see their age. */
function isHiddenFromAuditor({ check, reason, detail }: Summary['unknowns'][number]): boolean {
  return check === 'backups' && reason === 'privilege' && /^(?:VM\.Backup|Datastore\.Allocate)/.test(detail)
}

function describeLosses(losses: readonly PredictedLoss[], { language }: Locale, reader: OutputMode): ImpactSummary[] {
  if (losses.length === 0) return []

  const card = anyNodeImpactCard(losses, { language, strings: chatTexts[language] })
  const { fields = [] } = reader === 'terminal' ? card.abridged! : card
  return fields.map(({ name: node, value: text }) => {
    const { stop, facts } = losses.find((loss) => loss.stop.impact.node === node)!
    const guests = stop.impact.predictions.map(({ sid, outcome }) => ({ sid, outcome }))
    const state = rateSurvival(stop, facts)
    const { assumedNodes } = stop.impact.after
    if (!assumedNodes || !stop.objections.includes('quorum-unknown')) return { node, state, text, guests }

    const note = interpolate(texts[language].unaskedVote, { nodes: assumedNodes.join(', ') })
    // The short form would not name the guests that stay down either way, and that decide the state.
    const fullText = card.fields?.find(({ name }) => name === node)?.value
    return { node, state, text: `${state === 'failed' ? fullText : text}\n${note}`, guests }
  })
}

/** The chat's text for a missing privilege sends people to `doctor`, which needs an installation. */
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

const isUncertain = ({ stop: { impact, cephLoss, objections } }: PredictedLoss): boolean =>
  (objections.includes('quorum-unknown') && !impact.after.assumedNodes) ||
  cephLoss.verdict === 'unknown' ||
  impact.predictions.some(({ outcome }) => outcome === 'unknown')
