import type { Hono } from 'hono'
import type { ClusterOverview } from './page/wire.ts'
import { readQuery, requests } from './requests.ts'
import type { Signed } from './session.ts'

export interface ClusterPorts {
  /** The clusters that this person may see in the channel. Absent where there is no real cluster. */
  listClusters?(identity: string, channel: string): Promise<ClusterOverview[]>
}

const reader = requests.message.pick({ user: true, channel: true })

/** The panel of a real installation has this one route, which only reads. */
export function clusterRoute(app: Hono<Signed>, { listClusters }: ClusterPorts): void {
  if (!listClusters) return
  app.get('/api/clusters', async (c) => {
    const { user, channel } = readQuery(c, reader)
    return c.json({ clusters: await listClusters(user, channel) })
  })
}
