/** The floor of `check`: sends the reads that it is given, eight at a time, parses each answer, and ends. */
import { get } from 'node:https'
import { json } from 'node:stream/consumers'
import { requestEach } from '../../../src/core/parallel.ts'

interface Orders {
  endpoint: string
  ca: string
  token: { id: string; secret: string }
  paths: string[]
}

export function main(): void {
  process.once('message', async ({ endpoint, ca, token, paths }: Orders) => {
    const headers = { authorization: `PVEAPIToken=${token.id}=${token.secret}` }
    const read = (path: string): Promise<unknown> =>
      new Promise((resolve, reject) => {
        get(`${endpoint}/api2/json${path}`, { ca, headers }, (answer) => resolve(json(answer))).on('error', reject)
      })

    await requestEach(paths, async (path) => void (await read(path)))
    process.exit(0)
  })
}
