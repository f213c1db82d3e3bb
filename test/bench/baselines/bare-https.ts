/**
 * A baseline for the job overhead benchmark: how long a plain HTTPS request to the Proxmox simulator takes. It runs as
 * a forked process and receives its settings over IPC.
 */
import { Agent, request } from 'undici'

export interface HttpsOrders {
  endpoint: string
  ca: string
  token: { id: string; secret: string }
  times: number
}

export interface HttpsTimes {
  /**
   * The time of each request in milliseconds, up to the last byte of the response. `kept` is with a keep-alive
   * connection, and `fresh` with a new connection and a full TLS handshake.
   */
  kept: number[]
  fresh: number[]
}

/** Sends small GET requests one at a time, alternating between the two kinds of connection, and reports the times. */
export function main(): void {
  process.once('message', async (orders: HttpsOrders) => {
    const kept = new Agent({ connect: { ca: orders.ca } })
    const fresh = new Agent({ connect: { ca: orders.ca, maxCachedSessions: 0 }, pipelining: 0 })
    const times: HttpsTimes = { kept: [], fresh: [] }
    // Open the keep-alive connection before we start measuring.
    await timeRequest(kept, orders)
    for (let i = 0; i < orders.times; i++) {
      times.kept.push(await timeRequest(kept, orders))
      times.fresh.push(await timeRequest(fresh, orders))
    }
    process.send?.(times)
  })
  process.once('disconnect', () => process.exit(0))
}

async function timeRequest(dispatcher: Agent, { endpoint, token }: HttpsOrders): Promise<number> {
  const start = performance.now()
  const headers = { authorization: `PVEAPIToken=${token.id}=${token.secret}` }
  const reply = await request(`${endpoint}/api2/json/version`, { dispatcher, headers })
  await reply.body.text()
  if (reply.statusCode !== 200) throw new Error(`the simulator answered ${reply.statusCode}`)
  return performance.now() - start
}
