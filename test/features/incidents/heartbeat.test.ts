import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { Secret } from '../../../src/core/secret.ts'
import { sendHeartbeat } from '../../../src/features/incidents/oncall/heartbeat.ts'

async function startMonitor(accepted: readonly string[]) {
  const methods: string[] = []
  const server = createServer(({ method = '' }, response) => {
    methods.push(method)
    response.writeHead(accepted.includes(method) ? 200 : 404).end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return { methods, url: new Secret(`http://127.0.0.1:${(server.address() as AddressInfo).port}/api/push/token`) }
}

test.each([
  ['any method', ['POST', 'GET'], ['POST']],
  ['only GET, like Uptime Kuma 1', ['GET'], ['POST', 'GET']],
])('the heartbeat reaches a monitor that accepts %s', async (_, accepted, expected) => {
  const { url, methods } = await startMonitor(accepted)
  await sendHeartbeat(url)
  expect(methods).toEqual(expected)
})

test('an address that the monitor does not know is an error', async () => {
  await expect(sendHeartbeat((await startMonitor([])).url)).rejects.toThrow('HTTP 404')
})
