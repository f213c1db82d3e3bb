/**
 * Chooses and polls the cluster that is shown next to a channel. A student's channel has their own simulated cluster,
 * and the teacher's has none. Any other channel has the shared simulated cluster (the "lab") or the real ones,
 * depending on how the server was started.
 */
import type { VNode } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { Speaker } from '../api.ts'
import { html } from '../html.ts'
import type { ClusterOverview, Lab } from '../wire.ts'
import { usePolling } from './use-polling.ts'

/** What the server has outside of the course: `lab`, `real` or `none`. */
const clusterKind = document.documentElement.dataset.cluster

const labIntervalMs = 1000
const realIntervalMs = 3000

type Parts = typeof import('../cluster/panels.ts')

interface ClusterPanel {
  /** The simulated cluster, if the channel has one. */
  lab: Lab | undefined
  isSimulated: boolean
  /** What an empty channel says about the cluster. */
  summary: string
  /** The commands that an empty channel offers, if they are not the usual ones. */
  starters: string[] | undefined
  /** Only the shared lab has a tour, and only where the person can choose whom to speak as. */
  Tour: Parts['Tour'] | undefined
  /** Undefined while there is nothing to show. */
  view: VNode | undefined
}

/** The cluster next to a channel: a student's, the lab's, or the real ones that the person's roles allow. */
export function useClusterPanel(
  speaker: Speaker,
  channel: string,
  place: 'channel' | 'practice' | 'class',
): ClusterPanel {
  const isChannel = place === 'channel'
  const commonLabAddress = isChannel && clusterKind === 'lab' ? '/api/lab' : undefined
  const labAddress = place === 'practice' ? '/api/classroom/lab' : commonLabAddress
  const realAddress =
    isChannel && clusterKind === 'real' ? `/api/clusters?${new URLSearchParams({ channel })}` : undefined
  const lab = usePolling<Lab>(speaker, labAddress, labIntervalMs)
  const real = usePolling<{ clusters: ClusterOverview[] }>(speaker, realAddress, realIntervalMs)
  const clusters = real.value?.clusters ?? []
  const hasLab = lab.link === 'live' || lab.link === 'lost'

  // The scripts of the panel are loaded once there is something to draw. A failed load is repeated with the next answer.
  const [parts, setParts] = useState<Parts>()
  useEffect(() => {
    if (!parts && (hasLab || clusters.length > 0)) import('../cluster/panels.ts').then(setParts, () => undefined)
  }, [hasLab, lab.value, real.value])

  function draw(): VNode | undefined {
    if (!parts) return undefined
    if (hasLab) return html`<${parts.LabPanel} polled=${lab} speaker=${speaker} address=${labAddress} />`
    if (clusters.length === 0) return undefined
    return html`<${parts.RealPanel} clusters=${clusters} isOutdated=${real.link === 'lost'} />`
  }
  return {
    lab: lab.value,
    isSimulated: hasLab,
    summary: parts?.summarize(clusters, speaker.language) ?? '',
    starters: parts?.startersFor(lab.value, clusters, speaker.language),
    Tour: commonLabAddress && lab.value && speaker.user ? parts?.Tour : undefined,
    view: draw(),
  }
}
