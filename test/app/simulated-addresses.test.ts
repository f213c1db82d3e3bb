/**
 * A simulated cluster never leads Quorum to another machine. These tests replace the functions that connect and that
 * look up names, so nothing leaves the process even if that rule is broken.
 */
import { promises as dns } from 'node:dns'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { ServerResponse } from 'node:http'
import { syncBuiltinESMExports } from 'node:module'
import { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { buildLabOptions } from '../../src/app/lab/lab-process.ts'
import type { LabSettings } from '../../src/app/lab-child.ts'
import { createProxmox } from '../../src/proxmox/client.ts'
import { Unreachable } from '../../src/proxmox/errors/errors.ts'
import { KnownNodes, KnownNodesFile } from '../../src/proxmox/http/known-nodes.ts'
import type { Proxmox } from '../../src/proxmox/port.ts'
import { CommandHarness } from '../commands/fixtures/harness.ts'

let harness: CommandHarness
let folder: string
/** The other machines that Quorum has tried to connect to or look up. */
let contacted: Set<string>
/** While this is set, connections to the simulator fail too, as if it had ended. */
let isSimulatorGone: boolean

beforeAll(async () => {
  harness = await CommandHarness.open({ transport: 'tls' })
})
afterAll(() => harness.close())

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'quorum-addresses-'))
  contacted = new Set()
  isSimulatorGone = false

  const { connect } = Socket.prototype
  vi.spyOn(Socket.prototype, 'connect').mockImplementation(function (this: Socket, ...args: unknown[]): Socket {
    const [{ host }] = args.flat() as [{ host: string }]
    if (host !== '127.0.0.1') contacted.add(host)
    else if (!isSimulatorGone) return Reflect.apply(connect, this, args)
    return this.destroy(new Error('stopped by the test'))
  })
  vi.spyOn(dns, 'lookup').mockImplementation(async (host: string) => {
    contacted.add(host)
    throw new Error('stopped by the test')
  })
  syncBuiltinESMExports()
})
afterEach(() => {
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
  syncBuiltinESMExports()
  rmSync(folder, { recursive: true })
})

const nodesPath = (): string => join(folder, 'main.json')

/** Returns the client of a newly started process, which is configured with only the first node's address. */
function startProcess(): Proxmox {
  const { endpoints, readToken, ca } = harness.sim
  const nodes = new KnownNodes(new KnownNodesFile(nodesPath(), 'trust'))
  const connection = { endpoints: endpoints.slice(0, 1), nodes, tls: { ca } }
  const proxmox = createProxmox({ cluster: 'main', ...connection, auth: { token: readToken } })
  onTestFinished(() => proxmox.close())
  return proxmox
}

/** Removes the header by which the simulator identifies itself, so that it looks like a real node on localhost. */
function poseAsRealCluster(): void {
  const { writeHead } = ServerResponse.prototype
  vi.spyOn(ServerResponse.prototype, 'writeHead').mockImplementation(function (
    this: ServerResponse,
    ...args: unknown[]
  ) {
    delete (args.at(-1) as Record<string, string>)['Quorum-Simulator']
    return Reflect.apply(writeHead, this, args)
  })
}

async function restartWithoutCluster(): Promise<void> {
  isSimulatorGone = true
  await expect(startProcess().version()).rejects.toThrow(Unreachable)
}

test('with one address of the simulator, the addresses that its nodes report are not tried', async () => {
  const proxmox = startProcess()

  expect(await proxmox.reachableNodes()).toEqual(['pve1'])
  expect(await proxmox.otherStatuses(['pve1'])).toEqual([])
  expect(await proxmox.cutOffNodes(['pve2', 'pve3'])).toEqual([])
  await restartWithoutCluster()

  expect([...contacted]).toEqual([])
})

test('nor are the addresses that an earlier release has stored for it', async () => {
  await startProcess().learnNodes()
  const { trust, nodes, names } = JSON.parse(readFileSync(nodesPath(), 'utf8'))
  expect(nodes).toHaveLength(3)
  writeFileSync(nodesPath(), JSON.stringify({ trust, nodes, names }))

  await restartWithoutCluster()

  expect([...contacted]).toEqual([])
})

test('a real node that is reached as localhost still leads to the other nodes, also after a restart', async () => {
  poseAsRealCluster()
  const otherNodes = ['172.16.1.104', '172.16.1.105']

  await startProcess().reachableNodes()
  expect([...contacted].sort()).toEqual(otherNodes)

  contacted.clear()
  await restartWithoutCluster()
  expect([...contacted]).toEqual(expect.arrayContaining(otherNodes))
})

test.each(['172.16.1.106', 'pve4.lab.test'])('%s cannot join a simulated cluster', async (address) => {
  const { error } = await harness.say(`cluster join ${address}`, 'admin')

  expect(error?.code).toBe('join-not-simulated')
  expect([...contacted]).toEqual([])
})

test("the lab does not use the configuration's power devices and probes, which belong to real machines", () => {
  const path = join(folder, 'quorum.json')
  const power = { pve1: { webhook: 'https://pdu.test/pve1' } }
  writeFileSync(path, JSON.stringify({ power, probes: { 'vm:100': { tcp: 'web1.test:80' } } }))
  vi.stubEnv('QUORUM_CONFIG', path).stubEnv('QUORUM_DATA', folder)
  const { endpoints, token, control } = harness.sim
  const settings = { cluster: { endpoints, act: token, access: token }, hosts: [], control, rootPassword: 'unused' }

  const { config } = buildLabOptions('worker', settings as unknown as LabSettings, Date.now)

  expect([config.power, config.probes]).toEqual([{}, {}])
})
