/** Changes that normally run at once, and that ask first if they could interrupt a guest or cost it its failover. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { warningsOf } from '../../commands/fixtures/ha-harness.ts'
import { wrapClient } from '../../commands/fixtures/read-each-once.ts'
import { answerWith } from '../../features/health/healthy-cluster.ts'
import { type GroupSite, openSite } from './groups/group-site.ts'

const shop = { groups: { shop: { nodes: 'pve1:2,pve2:1', guests: ['web' as const] } } }

async function expectQuestion(site: GroupSite, line: string, warning: string | RegExp): Promise<void> {
  const card = await site.say(line, 'admin')
  expect(card.state, line).toBe('waiting')
  expect(warningsOf(card).join('\n'), line).toMatch(warning)
}

/** Opens a site whose group `big` has the VMs app1 to app24 on pve1. The last one has a local disk. */
async function openBigGroup(): Promise<GroupSite> {
  const site = await openSite('8.4', { groups: { big: { nodes: 'pve1', guests: [] } } })
  for (let number = 1; number <= 24; number++) {
    const vmid = 300 + number
    const scsi0 = number === 24 ? 'local-lvm:1' : 'Storage:1'
    await site.harness.proxmox.createGuest('pve1', 'qemu', { vmid, name: `app${number}`, memory: 64, scsi0 })
    site.ha.resources.set(`vm:${vmid}`, { sid: `vm:${vmid}`, type: 'vm', keys: { state: 'started', group: 'big' } })
  }
  await site.pass(180)
  return site
}

test('the last guest of a large group is checked by the plan and by the job', async () => {
  const site = await openBigGroup()
  const line = 'ha group set big nodes:pve1:2,pve2:1'
  expect(warningsOf(await site.say(`${line} --explain`)).join()).toContain('app24 would stay down if pve1 failed')
  expect((await site.run(line)).outcome?.warnings).toEqual([expect.stringMatching(/^app24 would stay down/)])

  answerWith(site.cluster, /\/324\/config$/, 'nonsense')
  await expectQuestion(site, 'ha group set big nodes:pve3:2,pve2:1', 'Whether app24 can migrate was not checked.')
})

test('the plan uses what is stored about a guest that it has no time for, and else the job reports the guest', async () => {
  const site = await openBigGroup()
  // Let each configuration use up the plan's time.
  let delayMs = 0
  const now = performance.now.bind(performance)
  vi.spyOn(performance, 'now').mockImplementation(() => now() + delayMs)
  onTestFinished(() => void vi.restoreAllMocks())
  const slowDown = () =>
    wrapClient(site.harness, (name, call) => (...args) => {
      if (name === 'guestConfig') delayMs += 1000
      return call(...args)
    })

  const speedUp = slowDown()
  const card = await site.run('ha group set big nodes:pve1:2,pve2:1')
  expect(warningsOf(card).join()).not.toMatch(/stay down|unknown/)
  expect(card.outcome?.warnings).toEqual([expect.stringMatching(/^app24 would stay down/)])
  await expectQuestion(site, 'ha group set big nodes:pve3:2,pve2:1', /and \d+ more can migrate was not checked/)

  speedUp()
  const line = 'ha group set big nodes:pve1:3,pve2:1 --explain'
  await site.say(line)
  slowDown()
  expect(warningsOf(await site.say(line)).join()).toContain('app24 would stay down')
})

test.each(['guestConfig', 'storageConfig'])('a migration asks if %s cannot be read', async (failing) => {
  const site = await openSite('9.2', shop)
  wrapClient(site.harness, (name, call) => (name === failing ? () => Promise.reject(new Error('lost')) : call))

  const unchecked = 'Whether web can migrate was not checked.'
  await expectQuestion(site, 'ha group set shop nodes:pve3:2,pve2:1', unchecked)
  if (failing === 'guestConfig') await expectQuestion(site, 'ha migrate web pve2', unchecked)
})

test('a change asks if it takes the failover from a guest, but not if the guest had none', async () => {
  const site = await openSite('9.2', shop)
  await expectQuestion(site, 'ha group set shop nodes:pve1 restricted:true', 'web would stay down if pve1 failed')
  await expectQuestion(site, 'vm cdrom web alpine-virt-3.22.iso', 'the VM cannot start on another node')
  await site.plan('vm cdrom db alpine-virt-3.22.iso')

  site.guest('web').keys.scsi0 = 'local-lvm:vm-100-disk-0,size=1G'
  await site.plan('ha group set shop nodes:pve1:3,pve2:1')
})

test('each way of migrating guests asks if together they may not fit into the memory of their target', async () => {
  const site = await openSite('9.2', { groups: { shop: { nodes: 'pve1,pve3', guests: ['web', 'db'] } } })
  const { maxMemory } = (await site.harness.proxmox.resources()).nodes.find(({ name }) => name === 'pve3')!
  const setMemory = async (share: number): Promise<void> => {
    for (const name of ['web', 'db'] as const) site.guest(name).keys.memory = Math.round((maxMemory / 2 ** 20) * share)
    await site.pass(30)
  }

  await setMemory(0.6)
  await expectQuestion(
    site,
    'ha group set shop nodes:pve3:2,pve1:1',
    /^Only .* is free on pve3, and web and db may use/,
  )
  await site.plan('ha migrate web pve3')

  site.harness.blueprints = mkdtempSync(join(tmpdir(), 'quorum-blueprints-'))
  onTestFinished(() => rmSync(site.harness.blueprints, { recursive: true }))
  const guests = '[{ guest: 100, prefer: shop }, { guest: 101, prefer: shop }]'
  writeFileSync(
    join(site.harness.blueprints, 'site.yaml'),
    `ha: { prefer: { shop: { pve3: 2, pve1: 1 } }, guests: ${guests} }`,
  )
  await expectQuestion(site, 'blueprint apply site', /is free on pve3, and web and db may use/)

  await setMemory(1.2)
  for (const line of ['ha migrate web pve3', 'vm migrate web pve3', 'node drain pve1'])
    await expectQuestion(site, line, /Only .* of memory is free on pve\d, and (web|db)/)
})

test('arming HA asks if HA would then stop a guest or restart a container', async () => {
  const site = await openSite('9.2', { groups: { shop: { nodes: 'pve1', guests: ['dns'] } }, managed: ['web'] })
  site.ha.manager.disarm = { mode: 'ignore', state: 'disarmed' }
  await site.pass(30)
  expect(await site.say('ha arm', 'admin')).toMatchObject({ state: 'queued' })

  site.resource('web')!.state = 'stopped'
  site.group('shop')!.nodes = 'pve2'
  await expectQuestion(site, 'ha arm', /HA shuts down web\.\n.*HA stops dns/)
})
