/**
 * Posts the "brief", a scheduled chat message with a cluster's state and the findings of its health checks.
 *
 * We post it even if the cluster doesn't respond, because silence could be mistaken for good news. The message's key is
 * derived from the ID of the scheduled run, so a retry after a crash runs the checks again but updates the same
 * message.
 */

import { readSpareNodes } from '../../cluster/hosts/spare-nodes.ts'
import { type Card, CardStage } from '../../core/cards/outbox.ts'
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import { interpolate } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import type { ProxmoxPort } from '../../core/ports.ts'
import type { DispatchServices } from '../../orders/events.ts'
import { isOnlyAboutNodes } from '../incidents/maintenance.ts'
import { leadWithUps } from '../power/answers/power-lead.ts'
import { buildShutdownNotice } from '../power/planned-outage.ts'
import { describeCount, healthCard, type Summary, summarize } from './cards.ts'
import type { Brief } from './health-store.ts'
import { checkNow } from './run-checks.ts'
import { texts } from './texts.ts'

type Content = Pick<Card, 'message' | 'seenAtSeconds'>

/** Runs the checks and posts the brief. Calling it again with the same `runId` updates the same message. */
export async function postBrief(
  services: DispatchServices,
  proxmox: ProxmoxPort,
  brief: Brief,
  runId: string,
): Promise<void> {
  const { cluster, target, language } = brief
  if (!(await mayBePosted(services, brief))) return

  const content = await readBrief(services, proxmox, brief).catch((error): Promise<Content> => {
    const isKnownError = Boolean(services.explain(error))
    if (!isKnownError) services.report(error, { cluster })
    return describeUnreadCluster(services, brief)
  })

  // Put a notice at the top if there is a power cut or a UPS warning.
  const message = await leadWithUps(content.message, { cluster, locale: brief, services })
  const key = `h-${services.hash(runId)}`
  await services.outbox.put({ ...content, message, key, target, language, cluster, stage: CardStage.final })
}

/**
 * Returns `false` for a brief in the direct messages of a user who has lost their role. No one else could turn it off.
 */
async function mayBePosted({ access }: DispatchServices, { cluster, target, reader }: Brief): Promise<boolean> {
  return reader === undefined || access.may(reader, 'viewer', { cluster, channel: target })
}

/** Builds the message for a cluster that couldn't be read. If Quorum has shut it down, the message says so. */
async function describeUnreadCluster({ power }: DispatchServices, brief: Brief): Promise<Content> {
  const { cluster, language } = brief
  const strings = texts[language]

  const outage = await buildShutdownNotice(power, cluster, brief)
  if (outage) return { message: outage }

  const title = interpolate(strings.titleOfBrief, { cluster, count: strings.unreadCluster })
  return { message: { title, state: 'stale', text: strings.unreadNext } }
}

async function readBrief(services: DispatchServices, proxmox: ProxmoxPort, brief: Brief): Promise<Content> {
  const { cluster } = brief
  const report = await checkNow({ proxmox, services, cluster })
  const summary = await summarize(services.health, cluster, report)
  const counts = await countCluster(services, proxmox, cluster)
  return { message: buildBriefCard(summary, counts, brief), seenAtSeconds: report.seenAtSeconds }
}

/** The numbers for the overview. Spare nodes are those that are switched off on purpose. */
type ClusterCounts = Record<
  'onlineCount' | 'nodeCount' | 'spareCount' | 'runningCount' | 'guestCount' | 'incidentCount',
  number
>

async function countCluster(services: DispatchServices, proxmox: ProxmoxPort, cluster: string): Promise<ClusterCounts> {
  const [{ nodes, guests }, spares] = await Promise.all([
    proxmox.resources(),
    readSpareNodes({ proxmox, services, cluster }),
  ])
  const incidents = await services.incidents.list({ cluster, live: true })

  // Proxmox keeps listing the guests of a failed node as running for a while, so only count those on online nodes.
  const onlineNodes = listUpNodes(nodes)
  const running = guests.filter(({ status, node }) => status === 'running' && onlineNodes.includes(node))

  return {
    onlineCount: onlineNodes.length,
    nodeCount: nodes.length,
    spareCount: spares.length,
    runningCount: running.length,
    guestCount: guests.filter(({ template }) => !template).length,
    incidentCount: incidents.filter((incident) => !isOnlyAboutNodes(incident, spares)).length,
  }
}

/** Builds the same message as the `health` command, with offline nodes and open incidents ahead of the findings. */
function buildBriefCard(summary: Summary, counts: ClusterCounts, brief: Brief): Message {
  const strings = texts[brief.language]
  const offlineCount = counts.nodeCount - counts.onlineCount - counts.spareCount

  const problems: string[] = []
  if (offlineCount > 0) problems.push(interpolate(strings.nodesNotOnline, { count: offlineCount }))
  if (counts.incidentCount > 0) problems.push(interpolate(strings.openIncidents, { count: counts.incidentCount }))

  const card = healthCard(summary, brief)
  const verdicts = [...problems, describeCount(summary, brief)]
  card.title = interpolate(strings.titleOfBrief, { cluster: brief.cluster, count: verdicts.join(', ') })
  if (problems.length > 0) card.state = 'warning'
  card.text = `${interpolate(strings.overview, counts)} ${card.text ?? ''}`.trim()
  return card
}
