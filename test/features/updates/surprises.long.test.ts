import { afterEach, expect, test } from 'vitest'
import { PveFault } from '../../../src/simulator/base/fault.ts'
import { pullDisk } from '../../../src/simulator/ceph/controls.ts'
import { cutPower, powerOn } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { sixNodes } from '../../cluster/hosts/six-nodes.ts'
import { addVm } from '../../commands/fixtures/example-cluster.ts'
import { fieldOf, warningsOf } from '../../commands/fixtures/ha-harness.ts'
import type { ProofInstallation } from '../../proof/proof-installation.ts'
import { isWholeRun, sample } from '../../sample.ts'
import { until } from '../../until.ts'
import { cancelAtOnce, openOutdatedCluster, paste, placesOf, rebootsOf, resume, writerOf } from './cluster.ts'

const wholeRunTest = test.runIf(isWholeRun)

let proof: ProofInstallation
afterEach(async () => {
  await proof.close()
  expect(proof.faults).toEqual([])
})

const cluster = () => proof.installation.sim.cluster
const node = (number: number) => cluster().nodes[number - 1]!
const update = async (line = 'node update') => proof.runToEnd(await proof.order(line))

function afterStoring(field: string, act: () => unknown) {
  proof.around = async (what, proceed) => {
    const result = await proceed()
    if (what === field) await act()
    return result
  }
}

wholeRunTest('a question of a package is left to a person, and the card names the apt that still runs', async () => {
  proof = await openOutdatedCluster(0)
  node(1).updates![2]!.fault = 'asks'
  const { id, message } = await update()
  expect(message.error).toMatchObject({ code: 'apt-question', raw: expect.stringContaining('(Y/I/N/O/D/Z)') })
  expect(fieldOf(message, '3. apt on pve1')).toContain('Still running (apt-get, PID 1452)')

  const retriedAt = cluster().clock.now()
  expect((await resume(proof, id)).error).toMatchObject({ code: 'apt-locked', raw: expect.stringContaining('1452') })
  expect(cluster().clock.now() - retriedAt).toBeLessThan(15 * 60)
  expect(rebootsOf(proof)).toEqual([])

  await paste(proof, 'pve1', /`(.+)`/.exec(message.error!.says)![1]!)
  expect((await resume(proof, id)).state).toBe('ok')
})

wholeRunTest('an apt that somebody else runs is named, and nothing waits for it', async () => {
  proof = await openOutdatedCluster(0)
  node(1).isAptRunning = true
  const { message } = await update('nodo actualizar pve1')
  expect(message.error?.code).toBe('apt-locked')
  expect(fieldOf(message, '3. apt en pve1')).toContain('Sigue en ejecución (apt-get, PID 1452)')
})

wholeRunTest.each(['true', 'false'])(
  'with root:%s a package that apt keeps back is a warning, also the next time',
  async (root) => {
    proof = await openOutdatedCluster(0)
    node(1).updates![2]!.fault = 'kept-back'

    for (const installedCount of [2, 0]) {
      const card = await proof.order(`node update pve1 root:${root}`)
      const end = proof.runToEnd(card)
      if (root === 'false') {
        const readLine = async () => /`(.+)`/.exec(fieldOf((await proof.card(card.id)).message, 'pve1') ?? '')?.[1]
        const line = await until(readLine, 'the line')
        await cluster().clock.sleep(20)
        await paste(proof, 'pve1', line)
      }
      const { message } = await end
      expect(warningsOf(message)).toEqual([expect.stringContaining('kept back these updates on pve1: openssh-server.')])
      expect(fieldOf(message, 'pve1')).toContain(`Packages installed: ${installedCount}`)
      await proof.stopWorker()
    }
  },
)

test('an update that is cancelled during the reboot waits for the node, removes noout and keeps the drain', async () => {
  proof = await openOutdatedCluster(0, { scenario: 'ceph' })
  const card = await proof.order('node update pve1')
  let cancelling: Promise<void> | undefined
  proof.intercept = async ({ params }, carryOut) => {
    if (params.command) cancelling = cancelAtOnce(proof, card.id)
    return carryOut()
  }
  const { message } = await proof.runToEnd(card)
  await cancelling
  expect(fieldOf(message, 'Left on the cluster')).toMatch(/^Node pve1 is still drained/)
  expect(proof.effects.filter(({ call }) => call.endsWith('noout'))).toHaveLength(2)
})

test.each([
  ['apt-removal', () => Object.assign(node(1).updates![0]!, { fault: 'removes' })],
  ['update-major', () => Object.assign(node(2).updates![1]!, { version: '10.0.1' })],
])('nothing is installed on any node after %s', async (code, plant) => {
  proof = await openOutdatedCluster(0)
  plant()
  expect((await update()).message.error?.code).toBe(code)
  expect(cluster().nodes.map(({ updates }) => updates?.length)).toEqual([3, 3, 3])
})

wholeRunTest('a node is updated and rebooted while two of six are off', async () => {
  proof = await openOutdatedCluster(0, { scenario: sixNodes() })
  for (const number of [5, 6]) cutPower(cluster(), node(number))
  await cluster().clock.advance(120)

  expect((await update('node update pve3')).message).toMatchObject({ state: 'ok' })
  expect(rebootsOf(proof)).toEqual(['pve3'])
})

test('a node that stays away stops the update, which continues when it is back', async () => {
  proof = await openOutdatedCluster(1)
  const places = placesOf(proof)
  const failBoot = () => void (node(1).power === 'booting' && cutPower(cluster(), node(1)))
  cluster().listeners.add(failBoot)
  const { id, message } = await update()
  expect(message.error?.code).toBe('not-back')
  expect(JSON.stringify(message.fields)).toContain('Node pve1 is offline')
  expect(fieldOf(message, 'pve2')).toBe('Not started. Updates: 3')
  expect((await proof.order('node update pve2')).message.error?.code).toBe('update-node-offline')
  expect(rebootsOf(proof)).toEqual(['pve1'])

  cluster().listeners.delete(failBoot)
  powerOn(cluster(), node(1))
  await proof.settle()
  expect((await resume(proof, id)).state).toBe('ok')
  expect(rebootsOf(proof)).toEqual(['pve1', 'pve2', 'pve3'])
  expect(placesOf(proof)).toEqual(places)
})

test.each([
  ['update-node-offline', [3]],
  ['update-no-quorum', [2, 3]],
])('%s right before the reboot prevents it', async (code, failing) => {
  proof = await openOutdatedCluster(0)
  afterStoring('step:4/predict#start-time', () => {
    for (const number of failing) cutPower(cluster(), node(number))
    return cluster().clock.sleep(10)
  })
  expect((await update()).message.error?.code).toBe(code)
  expect(rebootsOf(proof)).toEqual([])
})

test('a migration that fails leaves the node without updates and its guest running', async () => {
  proof = await openOutdatedCluster(1)
  proof.intercept = (call, carryOut) =>
    call.path.endsWith('/migrate') ? Promise.reject(new PveFault(500, 'VM is locked (backup)')) : carryOut()
  const { message } = await update()
  expect(message.error).toMatchObject({ code: 'update-guests-left', raw: expect.stringContaining('locked (backup)') })
  expect(node(1).updates).toHaveLength(3)
  expect(placesOf(proof)[0]).toEqual([200])
})

test('a guest that cannot migrate is shut down only on request, and runs again afterwards', async () => {
  proof = await openOutdatedCluster(0)
  const proxmox = writerOf(proof.installation.sim)
  await addVm(proxmox, 100, 'camera', { running: true })
  await addVm(proxmox, 101, 'spare')
  await proxmox.close()
  node(1).config.guests.get(100)!.keys.usb0 = 'host=1234:5678'
  const { error } = (await proof.order('node update pve1')).message
  expect(error).toMatchObject({ code: 'update-cannot-drain', hint: 'node update pve1 shutdown:true' })
  const { message } = await update(error!.hint)
  expect(message.table?.rows).toEqual([['camera (vm:100)', expect.stringMatching(/\d (?:s|min)$/)]])
  expect(placesOf(proof)[0]).toEqual([100])
})

wholeRunTest('a reboot that was left out is done by the next update', async () => {
  proof = await openOutdatedCluster(0)
  const [warning] = warningsOf((await update('node update pve1 reboot:false')).message)
  expect(rebootsOf(proof)).toEqual([])
  expect((await proof.endOf((await proof.order(/`(.+)`/.exec(warning!)![1]!)).id)).message.state).toBe('ok')
  expect(rebootsOf(proof)).toEqual(['pve1'])
})

wholeRunTest('a node that boots its old kernel stops the update', async () => {
  proof = await openOutdatedCluster(0)
  cluster().listeners.add(() => delete node(1).bootedKernel)
  expect((await update()).message.error?.code).toBe('update-old-kernel')
  expect(rebootsOf(proof)).toEqual(['pve1'])
})

test('with Ceph each reboot has noout, and a disk that fails keeps the next node up', async () => {
  proof = await openOutdatedCluster(0, { scenario: 'ceph' })
  afterStoring('step:verify#2', () => {
    pullDisk(cluster(), node(1), '/dev/sdb')
    return cluster().clock.sleep(40)
  })
  expect((await update()).message.error?.code).toBe('ceph-unsafe')
  const changes = proof.effects.filter(({ call }) => /(?:noout|status)$/.test(call))
  expect(changes.map(({ params }) => params.command ?? params.value).join(' ')).toBe('1 reboot 0 1 reboot 0')
  expect((await proof.order('node update')).message.error?.code).toMatch(/ceph/)
})

test('without root an upgrade of packages that the API shows is noticed, and a failed node withdraws the next line', async () => {
  proof = await openOutdatedCluster(0)
  node(1).updates!.pop()
  const end = update('node update root:false')
  const asksFor = (name: string) =>
    until(
      async () => (await proof.messages()).some(({ message }) => message.log?.[0]?.includes(`/nodes/${name}/`)),
      'the line',
    )
  await asksFor('pve1')
  await paste(proof, 'pve1', 'apt-get dist-upgrade')
  await asksFor('pve2')
  cutPower(cluster(), node(3))
  expect((await end).message.error?.code).toBe('update-node-offline')
  expect(rebootsOf(proof)).toEqual(['pve1'])
})

wholeRunTest('a single node is updated', async () => {
  proof = await openOutdatedCluster(0, { scenario: 'azuay' })
  cutPower(cluster(), node(2))
  cutPower(cluster(), node(3))
  expect((await update()).message.title).toBe('Update finished. Nodes updated: 1')
  expect(rebootsOf(proof)).toEqual(['pve1'])
})

test('guests do not return to a node that has lost a storage', async () => {
  proof = await openOutdatedCluster(1)
  const cut = {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: '{"network":"cut","node":"pve1"}',
  }
  afterStoring('step:3/kernel', () => fetch(`${proof.installation.sim.control}/api/lab/storages/NASAccess`, cut))
  expect((await update()).message.error?.says).toBe('Storage NASAccess is not available on pve1 after the update.')
  expect(placesOf(proof)[0]).toEqual([])
  expect(rebootsOf(proof)).toEqual(['pve1'])
})

test('a root worker with its watcher reports itself, updates a node and opens no incident', async () => {
  proof = await openOutdatedCluster(2)
  const { sim, folder } = proof.installation
  const tokens = { read: sim.readToken, act: sim.token }
  const settings = {
    clusters: [{ name: 'main', endpoints: sim.endpoints, tokens, tls: { ca: `${folder}/ca.pem` }, root: sim.root }],
    roles: [{ role: 'admin', who: ['web:admin', 'web:second'] }],
  }
  await proof.redis.del('proof:rights:root:main')
  await proof.whilePaused(async () => {
    cluster().clock.setSpeed(4)
    const worker = await proof.installation.worker('proof', settings, ['--root'])
    await until(async () => (await proof.redis.exists('proof:rights:root:main')) === 1, 'the report')
    expect((await proof.endOf((await proof.order('node update pve1')).id)).message.state).toBe('ok')
    await proof.settle()
    expect((await proof.messages()).filter(({ message }) => message.incident)).toEqual([])
    expect((await proof.order('incident list')).message.table).toBeUndefined()
    expect(worker.log.join()).not.toMatch(/PVEVNC|PVEAuthCookie/)
  })
})

test('cancelling lets apt finish and reboots nothing', async () => {
  proof = await openOutdatedCluster(0)
  node(1).updates!.push(...Array.from({ length: 100 }, (_, i) => ({ ...node(1).updates![2]!, name: `lib${i}` })))
  const card = await proof.order('node update')
  await proof.startWorker()
  await until(async () => node(1).isAptRunning, 'apt')
  await proof.bot.click('admin', card.id, 'cancel')
  expect(JSON.stringify((await proof.endOf(card.id)).message)).toContain('Node pve1 is still drained')
  expect(node(1).isAptRunning).toBe(false)
  expect(rebootsOf(proof)).toEqual([])
})

test('a worker that takes over while apt runs waits for it and does not start it again', async () => {
  proof = await openOutdatedCluster(0)
  node(1).updates!.push(...Array.from({ length: 100 }, (_, i) => ({ ...node(1).updates![2]!, name: `lib${i}` })))
  const end = update('node update pve1')
  await until(async () => node(1).isAptRunning, 'apt')
  proof.killWorker()
  expect((await end).message.state).toBe('ok')
  expect(node(1).updatedPackages!.filter(({ state }) => state === 'Installed')).toHaveLength(103)
  expect(proof.effects.filter(({ params }) => params.cmd === 'upgrade')).toHaveLength(1)
})

wholeRunTest('three nodes with twelve guests are updated although the worker is killed again and again', async () => {
  proof = await openOutdatedCluster(4)
  const places = placesOf(proof)
  const steps = new Set<string>()
  let killCount = 0
  proof.around = async (what, proceed) => {
    const result = await proceed()
    if (!/^(?:step:|POST|PUT)/.test(what) || steps.has(what)) return result
    steps.add(what)
    // The three nodes have the same steps.
    if (sample([what], { oneIn: 3, salt: 'kill' }).length === 0) return result

    killCount += 1
    proof.killWorker()
    return new Promise<never>(() => {})
  }
  const { message } = await update()
  expect(message).toMatchObject({ state: 'ok', title: 'Update finished. Nodes updated: 3' })
  expect(steps.size).toBeGreaterThan(100)
  expect(killCount).toBeGreaterThan(25)
  expect(message.table?.rows.filter(([, downtime]) => /^\d/.test(downtime!))).toHaveLength(12)
  expect(rebootsOf(proof)).toEqual(['pve1', 'pve2', 'pve3'])
  expect(cluster().nodes.map(({ updatedPackages }) => updatedPackages?.length)).toEqual([3, 3, 3])
  // Each guest leaves once. HA brings back three of them by itself.
  expect(proof.effects.filter(({ call }) => call.endsWith('/migrate'))).toHaveLength(21)
  expect(placesOf(proof)).toEqual(places)
})
