import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'

/** `quorum class` must know its port before it listens, because the port is part of its links. */
export async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  await once(server.close(), 'close')
  return port
}
