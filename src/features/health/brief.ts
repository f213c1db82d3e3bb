import { type Card, CardStage } from '../../core/cards/outbox.ts'
import type { DispatchServices } from '../../core/events.ts'
import { fill } from '../../core/language.ts'
import { holds } from '../../core/roles.ts'
import { describeCount, healthCard, summarize } from './cards.ts'
import type { Brief } from './health-store.ts'
import { checkNow } from './run-checks.ts'
import { texts } from './texts.ts'

type Content = Pick<Card, 'message' | 'seenAtSeconds'>

/** Posts a brief, also when the cluster does not answer. The same `runId` gives the same card. */
export async function postBrief(services: DispatchServices, brief: Brief, runId: string): Promise<void> {
  const { cluster, target, language, reader } = brief
  // Nobody else can switch off a brief in somebody's direct messages.
  if (reader !== undefined && !holds(await services.access.roleOf(reader, { cluster, channel: target }), 'viewer'))
    return

  const words = texts[language]
  const content = await readBrief(services, brief).catch((error): Content => {
    if (!services.explain(error)) services.report(error, { cluster })
    const title = fill(words.titleOfBrief, { cluster, count: words.unreadCluster })
    return { message: { title, state: 'stale', text: words.unreadNext } }
  })
  await services.outbox.put({
    ...content,
    key: `h-${services.hash(runId)}`,
    target,
    language,
    cluster,
    order: CardStage.final,
  })
}

async function readBrief(services: DispatchServices, brief: Brief): Promise<Content> {
  const { cluster } = brief
  const words = texts[brief.language]
  const proxmox = services.clusters.get(cluster)
  const report = await checkNow({ proxmox, services, cluster })
  const summary = await summarize(services.health, cluster, report)
  const { nodes, guests } = await proxmox.resources()
  const incidents = await services.incidents.list({ cluster, live: true, most: 1000 })
  const onlineNodes = nodes.filter(({ status }) => status === 'online').map(({ name }) => name)
  const overview = fill(words.overview, {
    onlineCount: onlineNodes.length,
    nodeCount: nodes.length,
    runningCount: guests.filter(({ status, node }) => status === 'running' && onlineNodes.includes(node)).length,
    guestCount: guests.filter(({ template }) => !template).length,
    incidentCount: incidents.length,
  })
  const message = healthCard(summary, brief)
  const verdicts: string[] = []
  if (onlineNodes.length < nodes.length)
    verdicts.push(fill(words.nodesNotOnline, { count: nodes.length - onlineNodes.length }))
  if (incidents.length > 0) verdicts.push(fill(words.openIncidents, { count: incidents.length }))
  message.title = fill(words.titleOfBrief, { cluster, count: [...verdicts, describeCount(summary, brief)].join(', ') })
  message.text = `${overview} ${message.text ?? ''}`.trim()
  if (incidents.length > 0 || onlineNodes.length < nodes.length) message.state = 'warning'
  return { message, seenAtSeconds: report.seenAtSeconds }
}
