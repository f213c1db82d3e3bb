import type { Hono } from 'hono'
import type { ClusterOverview } from './page/wire.ts'
import { readQuery, requests } from './requests.ts'
import type { SessionEnv } from './session.ts'

export interface ClusterPorts {
  /** The clusters that this person may see in the channel. The lab and the class do not provide it: they show their simulator. */
  listClusters?(identity: string, channel: string): Promise<ClusterOverview[]>
}

const userAndChannel = requests.message.pick({ user: true, channel: true })

/** Serves the panel next to the chat, which shows the state of the clusters and cannot change them. */
export function clusterRoute(app: Hono<SessionEnv>, { listClusters }: ClusterPorts): void {
  if (!listClusters) return
  app.get('/api/clusters', async (c) => {
    const { user, channel } = readQuery(c, userAndChannel)
    return c.json({ clusters: await listClusters(user, channel) })
  })
}
