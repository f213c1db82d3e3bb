/** Corosync links keep their numbers, from the creation of a cluster to its joins and its export. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { openRoot } from '../../../src/app/worker/root.ts'
import { Secret } from '../../../src/core/secret.ts'
import type { RootAccess } from '../../../src/proxmox/port.ts'
import type { Rings, SimNode } from '../../../src/simulator/model/model.ts'
import { formCluster } from '../../../src/simulator/system/hosts.ts'
import { visibleText } from '../../card-text.ts'
import { fieldOf, runJob, warningsOf } from '../../commands/fixtures/ha-harness.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'

let harness: CommandHarness
let root: RootAccess

const host = (name: string): SimNode => harness.sim.cluster.nodes.find((node) => node.name === name)!
const entryOf = (name: string) => host('pve1').config.corosync?.nodes.find((node) => node.name === name)

beforeEach(async () => {
  harness = await CommandHarness.open({ scenario: 'empty' })
  const { sim } = harness
  const password = new Secret(sim.root.password)
  const hosts = sim.cluster.nodes.map(({ name, certificate }, i) => ({
    name,
    endpoint: sim.endpoints[i]!,
    password,
    tls: { fingerprints: [certificate.fingerprint] },
  }))
  root = openRoot({ clusters: [], hosts }, new Map(), { get: () => harness.proxmox }, 'main')

  for (const [i, node] of sim.cluster.nodes.slice(0, 2).entries()) {
    const address = `10.9.0.${i + 1}`
    const card = node.interfaces.find(({ iface }) => iface === 'eno2')!
    Object.assign(card, { method: 'static', address, netmask: '24', cidr: `${address}/24` })
  }
})
afterEach(() => harness.close())

async function confirmAndRun(line: string) {
  const card = await harness.say(line, 'admin')
  expect(card.error).toBeUndefined()
  await harness.click(card.key, 'confirm', 'admin')
  await runJob(harness, harness.enqueued.at(-1)!, undefined, { root } as never)
  return card
}

function formClusterWith(rings: Rings): void {
  formCluster([host('pve1')], 'real')
  host('pve1').config.corosync!.nodes = [{ name: 'pve1', nodeid: 1, votes: 1, ...rings }]
}

test('a second link is added to the first, as the warning advises, and a host joins with both', async () => {
  const card = await confirmAndRun('cluster create real link1:10.9.0.1')
  expect(fieldOf(card, 'Links')).toBe(`link0: ${host('pve1').ip}, link1: 10.9.0.1`)
  await confirmAndRun('cluster join pve2')
  expect(entryOf('pve2')).toMatchObject({ ring0: host('pve2').ip, ring1: '10.9.0.2' })
})

test("the host's own address as link1 is a single link, and the card warns of it", async () => {
  const card = await confirmAndRun(`cluster create real link1:${host('pve1').ip}`)
  expect(warningsOf(card).join()).toMatch(/Only one corosync link.*link0:ADDRESS/)
  expect(entryOf('pve1')).toEqual({ name: 'pve1', nodeid: 1, votes: 1, ring1: host('pve1').ip })
})

test('a cluster with only link 1 is joined on link 1', async () => {
  formClusterWith({ ring1: '10.9.0.1' })
  await confirmAndRun('cluster join pve2')
  expect(entryOf('pve2')).toEqual({ name: 'pve2', nodeid: 2, votes: 1, ring1: '10.9.0.2' })
})

test('a cluster with links 0 and 2 is joined on these, and shows their numbers', async () => {
  formClusterWith({ ring0: host('pve1').ip, ring2: '10.9.0.1' })
  await confirmAndRun('cluster join pve2 link2:10.9.0.2')
  expect(fieldOf(await harness.say('cluster info'), 'Links')).toContain(
    `pve2 (ID 2) link0: ${host('pve2').ip}, link2: 10.9.0.2`,
  )
})

test('an export gives no link another number', async () => {
  formClusterWith({ ring1: '10.9.0.1', ring2: host('pve1').ip })
  const card = await harness.say('blueprint export', 'admin')
  expect(visibleText(card)).toContain('link1: 10.9.0.0/24')
  expect(visibleText(card)).not.toContain('link0')
  expect(fieldOf(card, 'Not included')).toContain('link2')
})
