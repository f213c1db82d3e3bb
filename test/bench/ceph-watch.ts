import { ClusterPoller } from '../../src/features/watch/cluster-poller.ts'
import { createProxmox } from '../../src/proxmox/client.ts'
import { pullDisk } from '../../src/simulator/ceph/controls.ts'
import { addCeph } from '../../src/simulator/ceph-scenario.ts'
import type { SimCluster } from '../../src/simulator/model/model.ts'
import { startSim } from '../../src/simulator/sim.ts'
import { emptyDisk } from '../../src/simulator/system/hosts.ts'
import type { Figure } from './figures.ts'

const watchedSeconds = 900
const pollSeconds = 2

function addOsds(cluster: SimCluster, osdCount: number): void {
  for (const { hardware } of cluster.nodes) hardware.disks.length = 1
  for (let i = 0; i < osdCount; i++)
    cluster.nodes[i % cluster.nodes.length]!.hardware.disks.push(emptyDisk(`/dev/nvme${i}n1`, `S${i}`))
  addCeph(cluster)
}

const situations: Record<string, (cluster: SimCluster) => void> = {
  'no Ceph': () => {},
  '6 OSDs': (cluster) => addOsds(cluster, 6),
  '200 OSDs': (cluster) => addOsds(cluster, 200),
  '200 OSDs, one down': (cluster) => {
    addOsds(cluster, 200)
    pullDisk(cluster, cluster.nodes[0]!, '/dev/nvme0n1')
  },
}

async function countRequests(prepare: (cluster: SimCluster) => void): Promise<number> {
  const sim = await startSim({ port: 0, seed: 1, speed: 0 })
  const proxmox = createProxmox({
    cluster: 'main',
    endpoints: sim.endpoints,
    auth: { token: sim.readToken },
    tls: { ca: sim.ca },
  })
  try {
    prepare(sim.cluster)
    let requestCount = 0
    sim.cluster.intercept = ({ path }, carryOut) => {
      if (/\/ceph\/|\/rrddata$/.test(path)) requestCount++
      return carryOut()
    }
    const poller = new ClusterPoller({ proxmox, onError: console.error })
    for (let seconds = 0; seconds < watchedSeconds; seconds += pollSeconds) {
      await sim.cluster.clock.advance(pollSeconds)
      await poller.poll(undefined, {
        at: sim.cluster.clock.now() * 1000,
        watchedMs: seconds * 1000,
        gapMs: pollSeconds * 1000,
      })
    }
    return requestCount
  } finally {
    await proxmox.close()
    await sim.close()
  }
}

/** Counts the watcher's requests for Ceph, in simulated time. */
export async function measure(): Promise<Figure[]> {
  const measured: Record<string, number> = {}
  for (const [name, prepare] of Object.entries(situations))
    measured[name] = Number(((await countRequests(prepare)) / watchedSeconds).toFixed(3))
  return [
    {
      name: 'ceph-watch',
      what: `requests about Ceph that the watcher sends during ${watchedSeconds} simulated seconds`,
      unit: 'requests a second',
      samples: watchedSeconds / pollSeconds,
      measured,
      target: '≤ 1 at any size, < 0.01 without Ceph',
      holds: Object.values(measured).every((rate) => rate <= 1) && measured['no Ceph']! < 0.01,
    },
  ]
}
