import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { askNode } from '../../../src/cluster/hosts/node-probe.ts'
import { Secret } from '../../../src/core/secret.ts'
import { createProxmoxWriter } from '../../../src/proxmox/client.ts'
import { Endpoints } from '../../../src/proxmox/http/endpoints.ts'
import { type Authority, createAuthority, deadAddress, failureOf, json, startNode, type TestNode } from '../server.ts'

let authority: Authority
let gateway: TestNode
let healthy: TestNode

beforeAll(async () => {
  authority = await createAuthority()
  gateway = await startNode(authority)
  healthy = await startNode(authority, { handler: (_, response) => json(response, 200, { data: [] }) })
})
afterAll(() => Promise.all([gateway.close(), healthy.close()]))

function connect(...endpoints: string[]) {
  gateway.hits.length = 0
  healthy.hits.length = 0
  const token = { id: 'quorum@pve!bot', secret: new Secret('a-test-secret') }
  const client = createProxmoxWriter({ cluster: 'main', endpoints, tls: { ca: authority.ca }, auth: { token } })
  onTestFinished(() => client.close())
  return client
}

const failWith = (status: number, reason = 'Error') =>
  gateway.answer((_, response) => void response.writeHead(status, reason).end('<html>'))

test.each([502, 503, 504, 523])(
  "after a gateway's %i, reads go on to the next endpoint and stay there",
  async (status) => {
    failWith(status)
    const client = connect(gateway.url, healthy.url)

    expect([await client.clusterTasks(), await client.clusterTasks()]).toEqual([[], []])
    expect(gateway.hits).toHaveLength(1)
  },
)

test.each([502, 524])("a write is not repeated after a gateway's %i", async (status) => {
  failWith(status)
  const client = connect(gateway.url, healthy.url)

  expect(await failureOf(client.hostPower('pve2', 'reboot'))).toMatchObject({ mayHaveTakenEffect: true })
  expect([gateway.hits.length, healthy.hits.length]).toEqual([1, 0])
})

test.each([
  [500, 'timedatectl failed', 'answers'],
  [502, 'Bad Gateway', 'silent'],
  [595, 'Connection refused', 'refuses'],
  [595, 'No route to host', 'silent'],
])('%i %s about a node counts as: %s', async (status, reason, api) => {
  failWith(status, reason)
  expect(await askNode(connect(gateway.url), 'pve1')).toEqual({ api })
})

test('a closed port is told from silence', async () => {
  expect(await askNode(connect(await deadAddress(authority)), 'pve1')).toEqual({ api: 'refuses' })
})

test('a new process asks a node at the configured endpoints, and not only at the address that it has learned', () => {
  const endpoints = new Endpoints(['https://127.0.0.1:9001'], Date.now)
  const [configured] = endpoints.origins
  endpoints.learn([{ name: 'pve1', address: '127.0.0.2', fingerprint: 'AB' }])

  expect(endpoints.order({ onlyNode: 'pve1' })[0]).toBe(configured)
})
