/**
 * The cluster panel next to the chat. `LabPanel` shows a simulated cluster (the "lab") with switches that cause
 * failures, and `RealPanel` is a read-only view of real clusters.
 *
 * If polling fails, we keep showing the last state and mark it as outdated. The page only loads this module if there is
 * a cluster to show.
 */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import type { Language } from '../../../../core/language.ts'
import { postAs, postMessage, type Speaker, toApiError } from '../api.ts'
import { ErrorPart } from '../error-part.ts'
import type { Polled } from '../hooks/use-polling.ts'
import { html } from '../html.ts'
import { Icon } from '../icons.ts'
import { usePage } from '../page-context.ts'
import { hrefOf } from '../route.ts'
import { stringsByLanguage } from '../texts.ts'
import type { ApiError, ClusterOverview, Lab, PanelGuest } from '../wire.ts'
import { Controls, describeLabNode, describeLabQuorum, Switches } from './lab.ts'
import { GuestList, NodeCard } from './node.ts'
import { Nodes, QuorumLine, Tasks } from './parts.ts'
import { clusterStrings, useClusterStrings } from './texts.ts'

export { Tour } from './tour.ts'

interface LabPanelProps {
  polled: Polled<Lab> & { refresh(): void }
  speaker: Speaker
  address: string
}

/** Renders a simulated cluster, with switches for its power and network. */
export function LabPanel({ polled: { value: lab, link, refresh }, speaker, address }: LabPanelProps): VNode {
  const page = usePage()
  const strings = useClusterStrings()
  const [fault, setFault] = useState<ApiError>()
  const changeLab = async (path: string, body: object): Promise<void> => {
    setFault(await postAs(speaker, `${address}/${path}`, body).then(() => undefined, toApiError))
    refresh()
  }
  const showGuest = async ({ sid }: PanelGuest): Promise<void> => {
    // For example, `vm:100` becomes the command `vm show 100`.
    const line = sid.replace(':', ' show ')
    page.scrollToNewest()
    const error = await postMessage(speaker, page.channel, line).then(() => undefined, toApiError)
    setFault(error)
    // Go to the channel, since the reply wouldn't be visible from an open thread or a phone's cluster tab.
    if (!error) location.hash = hrefOf(page.channel)
  }

  return html`<section class="cluster ${link === 'lost' ? 'old' : ''}" aria-label=${page.strings.cluster}>
    <p class="cluster-head simulated"><strong>${page.strings.simulated}</strong>${lab && html`<span>${lab.course ? strings.yourCluster : `${strings.scenario} ${lab.scenario}`}</span>`}</p>
    ${link === 'lost' && html`<${Outdated} text=${strings.labLost} />`}
    ${fault && html`<${ErrorPart} error=${fault} alert=${true} />`}
    ${
      lab &&
      html`<${QuorumLine} quorum=${describeLabQuorum(lab)} />
        <${Nodes}>${lab.nodes.map(
          (node) =>
            html`<${NodeCard} key=${node.name} node=${describeLabNode(node, lab)} onShow=${showGuest}><${Switches} node=${node} cutWarning=${lab.course?.lesson?.cutWarning} changeLab=${changeLab} /><//>`,
        )}<//>
        <${Tasks} tasks=${lab.tasks} /><${Controls} lab=${lab} changeLab=${changeLab} />`
    }
  </section>`
}

/** Renders real clusters, read-only. `isOutdated` means that Quorum's server isn't responding. */
export function RealPanel({ clusters, isOutdated }: { clusters: ClusterOverview[]; isOutdated: boolean }): VNode {
  const page = usePage()
  const strings = useClusterStrings()
  return html`<section class="cluster ${isOutdated ? 'old' : ''}" aria-label=${page.strings.cluster} tabindex="0">
    ${clusters.map(
      (cluster) =>
        html`<p class="cluster-head"><strong>${page.strings.cluster} ${cluster.name}</strong><span>${strings.viewOnly}</span></p>
          ${isOutdated && html`<${Outdated} text=${strings.serverLost} />`}
          <${RealCluster} key=${cluster.name} cluster=${cluster} />`,
    )}
  </section>`
}

function RealCluster({ cluster }: { cluster: ClusterOverview }): VNode {
  const strings = useClusterStrings()
  if (cluster.kind === 'unreachable') return html`<${Outdated} text=${strings.proxmoxLost} />`
  if (cluster.kind === 'pools') {
    return html`<article class="node"><h2>${strings.yourPools(cluster.pools)}</h2><${GuestList} guests=${cluster.guests} /></article>`
  }
  return html`<${QuorumLine} quorum=${cluster.quorum} />
    <${Nodes}>${cluster.nodes.map((node) => html`<${NodeCard} key=${node.name} node=${node} />`)}<//>
    <${Tasks} tasks=${cluster.tasks} />`
}

function Outdated({ text }: { text: string }): VNode {
  return html`<p class="line-note is-warning" role="status"><${Icon} name="stale" />${text}</p>`
}

/**
 * Returns a one-line summary per real cluster to show in an empty channel, since a phone has the panel on another tab.
 */
export function summarize(clusters: ClusterOverview[], language: Language): string {
  const lines = clusters.flatMap((cluster) => {
    if (cluster.kind !== 'whole') return []
    const onlineCount = cluster.nodes.filter(({ condition }) => condition === 'online').length
    const nodes = clusterStrings[language].nodesOnline(onlineCount, cluster.nodes.length)
    return `${stringsByLanguage[language].cluster} ${cluster.name}: ${nodes}`
  })
  return lines.join('\n')
}

/**
 * Returns the commands to suggest in an empty channel if the defaults, which are about HA and drills, don't suit the
 * setup. Otherwise returns `undefined`. The `azuay` scenario suggests its blueprint, which also creates the cluster.
 */
export function startersFor(
  lab: Lab | undefined,
  clusters: ClusterOverview[],
  language: Language,
): string[] | undefined {
  const strings = clusterStrings[language]
  const sites = lab ? [lab] : clusters.filter((cluster) => cluster.kind === 'whole')
  if (sites.length > 0 && sites.every(({ nodes }) => nodes.length === 1)) return strings.oneNodeStarters

  if (!lab || describeLabQuorum(lab).state !== 'standalone') return undefined
  return lab.scenario === 'azuay' ? strings.siteStarters : strings.standaloneStarters
}
