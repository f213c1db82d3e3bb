/**
 * The cluster panel next to the chat, in its two forms: a simulated cluster (the "lab") with switches that cause
 * failures, and real clusters, which can only be viewed. When polling fails, the last state stays and is marked as old.
 * The page loads this module only when it has a cluster to draw.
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

/** A simulated cluster, with switches for its power and network. */
export function LabPanel({ polled: { value: lab, link, refresh }, speaker, address }: LabPanelProps): VNode {
  const page = usePage()
  const strings = useClusterStrings()
  const [fault, setFault] = useState<ApiError>()
  const changeLab = async (path: string, body: object): Promise<void> => {
    setFault(await postAs(speaker, `${address}/${path}`, body).then(() => undefined, toApiError))
    refresh()
  }
  const showGuest = async ({ sid }: PanelGuest): Promise<void> => {
    const line = sid.replace(':', ' show ')
    page.scrollToNewest()
    const error = await postMessage(speaker, page.channel, line).then(() => undefined, toApiError)
    setFault(error)
    // The card comes in the channel, which a thread or the cluster's tab on a phone would hide.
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

/** Real clusters, without any switch. `isOutdated`: Quorum itself does not answer. */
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

/** A line for each real cluster, for a channel without messages: on a phone the panel is on another tab. */
export function summarize(clusters: ClusterOverview[], language: Language): string {
  const lines = clusters.flatMap((cluster) => {
    if (cluster.kind !== 'whole') return []
    const onlineCount = cluster.nodes.filter(({ condition }) => condition === 'online').length
    const nodes = clusterStrings[language].nodesOnline(onlineCount, cluster.nodes.length)
    return `${stringsByLanguage[language].cluster} ${cluster.name}: ${nodes}`
  })
  return lines.join('\n')
}

/** The first commands where the usual ones, on HA and drills, do not fit. A site's blueprint creates its cluster itself. */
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
