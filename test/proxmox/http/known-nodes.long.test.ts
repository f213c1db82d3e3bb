import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { createProxmox } from '../../../src/proxmox/client.ts'
import { CertificateMismatch, type Unreachable } from '../../../src/proxmox/errors/errors.ts'
import { KnownNodes } from '../../../src/proxmox/http/known-nodes.ts'
import { cutPower, powerOn } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { ownAddresses, TestInstallation, until } from '../../fixtures/test-installation.ts'
import { failureOf } from '../server.ts'

const addresses = ownAddresses()

/** As the configuration is after `cluster create`. */
describe.skipIf(addresses === undefined)('with pve1 as the only endpoint', () => {
  let installation: TestInstallation
  beforeAll(async () => {
    installation = await TestInstallation.start({ speed: 10, ...addresses })
  })
  afterAll(() => installation.close())

  const pve1 = () => installation.sim.cluster.nodes[0]!

  test('the bot sees the cluster while pve1 is off, also after a restart', async () => {
    const { endpoints, fingerprints, readToken } = installation.sim
    const cluster = {
      name: 'main',
      endpoints: [endpoints[0]],
      tokens: { read: readToken },
      tls: { fingerprints: [fingerprints[0]] },
    }
    const hostList = async () => {
      const bot = await installation.bot('one-endpoint', { clusters: [cluster] })
      const file = join(installation.folder, 'nodes', 'main.json')
      await until(async () => existsSync(file) && readFileSync(file, 'utf8').includes('pve3'), 'the nodes to be known')
      cutPower(installation.sim.cluster, pve1())
      const asked = await bot.say('viewer', 'node list')
      const { message } = await bot.card(({ table }) => table !== undefined, `an answer to ${asked}`)
      await bot.close()
      return message.table!.rows.map((row) => String(row[0]))
    }
    expect(await hostList()).toEqual(['pve1', 'pve2', 'pve3'])
    expect(await hostList()).toEqual(['pve1', 'pve2', 'pve3'])
    powerOn(installation.sim.cluster, pve1())
  })

  test('a node that shows another certificate than a member has named gets no request', async () => {
    const { endpoints, ca, readToken } = installation.sim
    const nodes = new KnownNodes()
    const proxmox = createProxmox({
      cluster: 'main',
      endpoints: endpoints.slice(0, 1),
      nodes,
      auth: { token: readToken },
      tls: { ca },
    })
    const learn = () =>
      proxmox.learnNodes().then(
        () => true,
        () => false,
      )
    await until(learn, 'pve1 to name the nodes')
    expect(nodes.members.map(({ origin }) => origin)).toEqual(endpoints)
    nodes.learn(nodes.members.map((member) => ({ ...member, fingerprint: `${'AB:'.repeat(31)}AB` })))
    cutPower(installation.sim.cluster, pve1())
    const { attempts } = (await failureOf(proxmox.version())) as Unreachable
    const others = attempts.filter(({ endpoint }) => endpoint !== endpoints[0])
    expect(others.map(({ cause }) => cause)).toEqual([1, 2].map(() => expect.any(CertificateMismatch)))
    await proxmox.close()
  })
})
