import { afterEach, expect, test } from 'vitest'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { fieldOf } from '../../commands/fixtures/ha-harness.ts'
import type { ProofInstallation } from '../../proof/proof-installation.ts'
import { until } from '../../until.ts'
import { openOutdatedCluster, paste, placesOf, rebootsOf, resume } from './cluster.ts'

let proof: ProofInstallation
afterEach(async () => {
  await proof.close()
  expect(proof.faults).toEqual([])
})

test('three nodes with twelve guests are updated one at a time, and the card has the downtime of each guest', async () => {
  proof = await openOutdatedCluster(4)
  const { cluster } = proof.installation.sim
  const places = placesOf(proof)
  const atReboot: object[] = []
  cluster.listeners.add((event) => {
    if (event.kind !== 'power' || event.node.power !== 'stopping') return
    atReboot.push({
      here: event.node.processes.size,
      running: placesOf(proof).flat().length,
      members: cluster.nodes.filter(({ member }) => member).length,
    })
  })
  const stoppedSeconds = new Map(places.flat().map((vmid) => [vmid, 0]))
  const sample = () => {
    const stopping = cluster.nodes
      .flatMap(({ tasks }) => tasks)
      .filter(({ type, endtime }) => !endtime && /^vz(?:shutdown|migrate)/.test(type))
    const running = placesOf(proof)
      .flat()
      .filter((vmid) => !stopping.some(({ id }) => id === String(vmid)))
    for (const [vmid, seconds] of stoppedSeconds) if (!running.includes(vmid)) stoppedSeconds.set(vmid, seconds + 1)
    cluster.clock.after(1, sample)
  }
  sample()
  // The boot of pve3 starts this VM, so the update has to shut it down again.
  addGuest(cluster, { vmid: 300, name: 'off', node: 'pve3', state: 'stopped', keys: { onboot: 1, agent: '1' } })

  const { message } = await proof.runToEnd(await proof.order('node update'))
  expect(message).toMatchObject({ state: 'ok', title: 'Update finished. Nodes updated: 3' })
  expect(fieldOf(message, 'Decision')).toContain('second')
  expect(fieldOf(message, 'pve3')).toBe('Proxmox VE 9.2.12, rebooted with kernel 6.17.4-3-pve. Packages installed: 3')
  expect(atReboot).toEqual(Array(3).fill({ here: 0, running: 12, members: 3 }))
  expect(placesOf(proof)).toEqual(places)
  expect(message.table?.rows).toHaveLength(12)
  for (const [guest, downtime] of message.table!.rows) {
    const vmid = Number(guest!.slice(2, 5))
    if (guest!.startsWith('vm')) expect(downtime).toBe(`${2 * (5 + (vmid % 60))} ms`)
    else {
      const seconds = Number(/(\d+) min/.exec(downtime!)?.[1] ?? 0) * 60 + Number(/(\d+) s/.exec(downtime!)?.[1] ?? 0)
      expect(Math.abs(seconds - stoppedSeconds.get(vmid)!)).toBeLessThanOrEqual(4)
    }
  }
  expect((await proof.endOf((await proof.order('node update')).id)).message.title).toBe('No updates to install')
  expect(rebootsOf(proof)).toEqual(['pve1', 'pve2', 'pve3'])
})

test('a package that fails stops the update until it is repaired, and the same card continues', async () => {
  proof = await openOutdatedCluster(1)
  const [pve1, pve2, pve3] = proof.installation.sim.cluster.nodes
  const places = placesOf(proof)
  pve1!.updates![2]!.fault = 'fails'
  pve3!.updates = []
  const { id, message } = await proof.runToEnd(await proof.order('node update'))
  expect(message.error).toMatchObject({
    code: 'apt-failed',
    raw: expect.stringContaining('error processing package openssh-server'),
  })
  expect(JSON.stringify(message.fields)).toContain('Node pve1 is still drained')
  expect((await resume(proof, id)).error?.code).toBe('apt-unfinished')
  expect(rebootsOf(proof)).toEqual([])
  expect(pve2!.updates).toHaveLength(3)

  delete pve1!.updatedPackages![2]!.fault
  await paste(proof, 'pve1', /`(.+)`/.exec(message.error!.says)![1]!)
  expect(await resume(proof, id)).toMatchObject({ state: 'ok', title: 'Update finished. Nodes updated: 2' })
  expect(rebootsOf(proof)).toEqual(['pve1', 'pve2'])
  expect(placesOf(proof)).toEqual(places)
})

test('without root the card gives the line and waits for the end of apt; a second update is refused meanwhile', async () => {
  proof = await openOutdatedCluster(0)
  const pve2 = proof.installation.sim.cluster.nodes[1]!
  await proof.redis.del('proof:rights:root:main')
  const { id } = await proof.order('nodo actualizar pve2')
  await proof.startWorker()
  const line = await until(
    async () => /`(.+)`/.exec(fieldOf((await proof.card(id)).message, 'pve2') ?? '')?.[1],
    'the line',
  )
  expect((await proof.order('node update')).message.error?.code).toBe('update-running')

  // The API shows nothing of this failure.
  pve2.updates![2]!.fault = 'fails'
  await paste(proof, 'pve2', line)
  await proof.installation.sim.cluster.clock.sleep(200)
  expect(rebootsOf(proof)).toEqual([])

  delete pve2.updatedPackages![2]!.fault
  await paste(proof, 'pve2', line)
  expect((await proof.endOf(id)).message.title).toBe('Actualización terminada. Nodos actualizados: 1')
  expect(rebootsOf(proof)).toEqual(['pve2'])
})
