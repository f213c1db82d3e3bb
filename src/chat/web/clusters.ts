/** Defines `GET /api/clusters`, which provides the data for the read-only cluster panel next to the web chat. */
import type { Hono } from 'hono'
import type { ClusterOverview } from './page/wire.ts'
import { readQuery, requests } from './requests.ts'
import type { SessionEnv } from './session.ts'

export interface ClusterPorts {
  /**
   * Lists the clusters that the user may see in the channel. Omitted for the simulated lab and `quorum class`, whose
   * panel shows the simulator instead.
   */
  listClusters?(identity: string, channel: string): Promise<ClusterOverview[]>
}

const userAndChannel = requests.message.pick({ user: true, channel: true })

/** Registers the route, unless `listClusters` is omitted. */
export function clusterRoute(app: Hono<SessionEnv>, { listClusters }: ClusterPorts): void {
  if (!listClusters) return
  app.get('/api/clusters', async (c) => {
    const { user, channel } = readQuery(c, userAndChannel)
    return c.json({ clusters: await listClusters(user, channel) })
  })
}
