/**
 * Chooses and polls the cluster that is shown next to a channel.
 *
 * In the course, a student's channel shows their own simulated cluster and the teacher's shows none. Any other channel
 * shows the shared simulated cluster (the "lab") or the real clusters, depending on how the server was started.
 */
import type { VNode } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { Speaker } from '../api.ts'
import { html } from '../html.ts'
import type { ClusterOverview, Lab } from '../wire.ts'
import { usePolling } from './use-polling.ts'

/** The kind of cluster that the server has outside the course: `lab`, `real` or `none`. */
const clusterKind = document.documentElement.dataset.cluster

const labIntervalMs = 1000
const realIntervalMs = 3000

type PanelsModule = typeof import('../cluster/panels.ts')

interface ClusterPanel {
  /** The simulated cluster, if the channel has one. */
  lab: Lab | undefined
  isSimulated: boolean
  /** A summary of the cluster to show in an empty channel. */
  summary: string
  /** Commands to suggest in an empty channel, or `undefined` to use the defaults. */
  starters: string[] | undefined
  /** The guided tour. Only available in the shared lab, and only if the user can choose whom to speak as. */
  Tour: PanelsModule['Tour'] | undefined
  /** The rendered panel, or `undefined` while there is nothing to show. */
  view: VNode | undefined
}

/** Returns the channel's cluster panel. `place` is `practice` for a student's channel and `class` for the teacher's. */
export function useClusterPanel(
  speaker: Speaker,
  channel: string,
  place: 'channel' | 'practice' | 'class',
): ClusterPanel {
  const isChannel = place === 'channel'
  const sharedLabAddress = isChannel && clusterKind === 'lab' ? '/api/lab' : undefined
  const labAddress = place === 'practice' ? '/api/classroom/lab' : sharedLabAddress
  const realAddress =
    isChannel && clusterKind === 'real' ? `/api/clusters?${new URLSearchParams({ channel })}` : undefined
  const lab = usePolling<Lab>(speaker, labAddress, labIntervalMs)
  const real = usePolling<{ clusters: ClusterOverview[] }>(speaker, realAddress, realIntervalMs)
  const clusters = real.value?.clusters ?? []
  // `lost` means that the last request failed. We then keep the panel, and mark it as outdated.
  const hasLab = lab.link === 'live' || lab.link === 'lost'

  // Load the panel's code lazily, once there is something to show. If that fails, the next response triggers a retry.
  const [parts, setParts] = useState<PanelsModule>()
  useEffect(() => {
    if (!parts && (hasLab || clusters.length > 0)) import('../cluster/panels.ts').then(setParts, () => undefined)
  }, [hasLab, lab.value, real.value])

  function renderPanel(): VNode | undefined {
    if (!parts || lab.value?.course?.lesson?.usesCluster === false) return undefined
    if (hasLab) return html`<${parts.LabPanel} polled=${lab} speaker=${speaker} address=${labAddress} />`
    if (clusters.length === 0) return undefined
    return html`<${parts.RealPanel} clusters=${clusters} isOutdated=${real.link === 'lost'} />`
  }
  return {
    lab: lab.value,
    isSimulated: hasLab,
    summary: parts?.summarize(clusters, speaker.language) ?? '',
    starters: parts?.startersFor(lab.value, clusters, speaker.language),
    Tour: sharedLabAddress && lab.value && speaker.user ? parts?.Tour : undefined,
    view: renderPanel(),
  }
}
