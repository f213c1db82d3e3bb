/** examples/ceph.yaml with a real worker, whose watcher reports the failure of a node. */
import { expect, onTestFinished, test } from 'vitest'
import { labBlueprints } from '../../../src/features/blueprints/blueprint-files.ts'
import { cutPower, powerOn } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'

const timeoutMs = 120_000

test('three single hosts become a cluster whose VM on Ceph survives the loss of its node', async () => {
  const installation = await TestInstallation.start({ scenario: 'azuay', seed: 7, speed: 30 })
  onTestFinished(() => installation.close())
  const { sim, folder } = installation
  const root = { password: sim.root.password }
  const tls = { ca: `${folder}/ca.pem` }
  const settings = {
    hosts: sim.cluster.nodes.map(({ name }, i) => ({ name, endpoint: sim.endpoints[i], tls, ...root })),
    clusters: [
      {
        name: 'main',
        endpoints: sim.endpoints,
        tokens: { read: sim.readToken, act: sim.token },
        tls,
        root,
        poll: '250ms',
      },
    ],
    channels: [{ cluster: 'main', post: ['web:general'] }],
    blueprints: labBlueprints,
  }
  const [chat] = await Promise.all([
    installation.bot('ceph', settings),
    installation.localWorker('ceph', settings, { root: true, tempo: 4 }),
  ])
  const shown = (text: RegExp) =>
    chat.card((message) => text.test(JSON.stringify(message)), text.source, 'general', timeoutMs)

  await chat.say('admin', 'blueprint apply ceph', 'general')
  await chat.click('admin', (await shown(/Ceph overwrites the disks sdb/)).id, 'confirm')
  expect((await shown(/Blueprint ceph applied|"error"/)).message).toMatchObject({ state: 'ok' })
  const pve3 = sim.cluster.nodes[2]!
  await until(() => pve3.processes.has(600), 'the VM to start', timeoutMs)
  expect(pve3.config.guests.get(600)?.keys.scsi0).toMatch(/^vms:/)
  await chat.say('admin', 'blueprint plan ceph', 'general')
  await shown(/nothing to do/)
  await sim.cluster.clock.sleep(120)

  cutPower(sim.cluster, pve3)
  await until(() => sim.cluster.nodes.some(({ processes }) => processes.has(600)), 'HA to recover the VM', timeoutMs)
  await shown(/"ceph.degraded"|[Cc]eph[^"]*degraded/)
  powerOn(sim.cluster, pve3)
  await shown(/Ceph redundancy is whole again/)
})
