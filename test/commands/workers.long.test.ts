import { afterAll, beforeAll, expect, test } from 'vitest'
import { parseRedisUrl } from '../../src/config.ts'
import type { Message } from '../../src/core/message.ts'
import { connect } from '../../src/engine/store/redis.ts'
import { IncidentStore } from '../../src/features/incidents/incident-store.ts'
import { visibleText } from '../card-text.ts'
import { makeResolvedIncident } from '../features/incidents/failback-incident.ts'
import { TestInstallation, until } from '../fixtures/test-installation.ts'
import type { Chat } from '../fixtures/web-chat.ts'

/** The whole installation, with its worker in this process: what people type is done on the simulated cluster. */
let installation: TestInstallation
let chat: Chat
const closers: (() => Promise<unknown>)[] = []

beforeAll(async () => {
  installation = await TestInstallation.start({ speed: 50 })
  closers.push(() => installation.close())
  await installation.localWorker('workers', {}, { tempo: 10 })
  chat = await installation.bot('workers')
})

afterAll(async () => {
  for (const close of closers) await close()
})

interface Guest {
  vmid: number
  name: string
  node: string
  status: string
}

const guestNamed = async (name: string) => {
  const state = (await (await fetch(`${installation.sim.control}/api/lab`)).json()) as { guests: Guest[] }
  return state.guests.find((guest) => guest.name === name)
}

/** Types a line as the operator, decides what it asks for, and waits for the end of its job. */
async function done(line: string): Promise<Message> {
  const answerId = await chat.ask('operator', line)
  const decided = new Set<string>()
  return until(async () => {
    const card = (await chat.messages()).find(({ id }) => id === answerId)!
    const { state, actions } = card.message
    for (const { id } of actions ?? []) {
      if (state !== 'waiting' || decided.has(id) || (id !== 'confirm' && id !== 'approve')) continue
      decided.add(id)
      await chat.click(id === 'confirm' ? 'operator' : 'admin', card.id, id)
    }
    return ['ok', 'warning', 'failed', 'refused'].includes(state) ? card.message : undefined
  }, `the end of ${line}`)
}

test('a VM is cloned, started, rebooted, shut down, paused, reset, stopped and deleted', async () => {
  const cloned = await done('vm clone debian-12-template name:web1')
  expect(cloned).toMatchObject({ state: 'ok', title: expect.stringMatching(/^VM \d+ \(web1\) created on pve1$/) })
  const { vmid } = (await guestNamed('web1'))!

  const started = await done('vm start web1')
  expect(started).toMatchObject({ state: 'ok', title: `VM ${vmid} (web1) started on pve1` })
  expect(await guestNamed('web1')).toMatchObject({ status: 'running' })
  expect((await done('vm start web1')).error?.code).toBe('already-running')

  const pid = installation.sim.cluster.nodes[0]!.processes.get(vmid)!.pid
  expect(await done('vm reboot web1')).toMatchObject({ state: 'ok', title: `VM ${vmid} (web1) rebooted` })
  expect(installation.sim.cluster.nodes[0]!.processes.get(vmid)!.pid).not.toBe(pid)

  expect(await done('vm shutdown web1')).toMatchObject({ state: 'ok', title: `VM ${vmid} (web1) shut down` })
  expect(await guestNamed('web1')).toMatchObject({ status: 'stopped' })

  await done('vm start web1')
  expect(await done('vm suspend web1')).toMatchObject({ state: 'ok', title: `VM ${vmid} (web1) paused` })
  expect((await done('vm start web1')).error).toMatchObject({ code: 'is-paused', hint: `vm resume ${vmid}` })
  expect(await done(`vm resume ${vmid}`)).toMatchObject({ state: 'ok', title: `VM ${vmid} (web1) resumed` })
  expect(await done('vm reset web1')).toMatchObject({ state: 'ok', title: `VM ${vmid} (web1) reset` })
  expect(await done('vm stop web1')).toMatchObject({ state: 'ok', title: `VM ${vmid} (web1) stopped` })

  const deleted = await done('vm delete web1')
  expect(deleted).toMatchObject({ state: 'ok', title: `VM ${vmid} (web1) deleted` })
  expect(await guestNamed('web1')).toBeUndefined()
  const { volumes } = installation.sim.cluster.nodes[0]!.local.get('local-lvm')!
  expect(volumes.filter((volume) => volume.vmid === vmid)).toEqual([])
})

test('the card of a new VM has buttons for HA and its start, and runs no other command', async () => {
  const created = await done('vm create button node:pve1 storage:Storage disk:1G')
  const { vmid } = (await guestNamed('button'))!
  expect(created.actions).toEqual([
    { id: `run.plan.ha.add.${vmid}`, label: 'Start button with HA', line: `ha add ${vmid}`, style: 'primary' },
    { id: `run.vm.start.${vmid}`, label: 'Start', line: `vm start ${vmid}` },
  ])
  const card = (await chat.messages()).find(({ message }) => message.job === created.job)!
  await chat.click('operator', card.id, `run.vm.delete.${vmid}`)
  await chat.click('operator', card.id, `run.vm.start.${vmid}`)
  await until(async () => ((await guestNamed('button'))?.status === 'running' ? true : undefined), 'the VM to run')
})

test('the example of the thesis: a node affinity rule, a VM added to HA with it, and HA runs it', async () => {
  await done('vm create thesis node:pve1 storage:Storage disk:1G')
  const { vmid } = (await guestNamed('thesis'))!
  expect(await done('ha prefer grupoHA pve1:3 pve2:2 pve3:1')).toMatchObject({ state: 'ok' })
  const added = await done(`ha add ${vmid} prefer:grupoHA restart:1 relocate:1`)
  expect(added).toMatchObject({ state: 'ok', title: 'thesis is in HA group grupoHA and runs on pve1' })
  expect(await guestNamed('thesis')).toMatchObject({ status: 'running', node: 'pve1' })
  expect(installation.sim.cluster.nodes[0]!.config.ha.rules.get('grupoHA')?.keys.resources).toBe(`vm:${vmid}`)
  expect(await done(`ha remove ${vmid}`)).toMatchObject({ state: 'ok' })
})

test('a VM for Windows 11 gets UEFI, TPM and drivers, and its discs can be ejected one by one', async () => {
  const made = await done('vm create win11 preset:windows-11 node:pve1 storage:Storage iso:Win11.iso')
  const { vmid } = (await guestNamed('win11'))!
  const { keys } = installation.sim.cluster.nodes[0]!.config.guests.get(vmid)!
  const sized = { cores: 2, memory: '4096', scsi0: expect.stringMatching(/^Storage:.*size=64G/) }
  expect(keys).toMatchObject({
    ...sized,
    ostype: 'win11',
    bios: 'ovmf',
    machine: 'pc-q35-10.0',
    agent: '1',
    scsihw: 'virtio-scsi-single',
    efidisk0: expect.stringMatching(/pre-enrolled-keys=1/),
    tpmstate0: expect.stringMatching(/version=v2\.0/),
    ide0: expect.stringMatching(/^NASAccess:iso\/virtio-win\.iso,media=cdrom/),
  })
  const line = (drive: string) => `\`/pve vm cdrom ${vmid} eject drive:${drive}\``
  expect(made.fields).toContainEqual({ name: 'After the installation', value: `${line('ide2')}, ${line('ide0')}` })
  const ejected = await done(line('ide0').replaceAll('`', ''))
  expect(ejected).toMatchObject({ title: `VM ${vmid} (win11): CD-ROM ide0 is empty` })
})

test('the disc of a running VM is ejected and another inserted, also under HA', async () => {
  const made = await done('vm create disc node:pve1 storage:Storage disk:1G iso:debian-12.iso')
  const { vmid } = (await guestNamed('disc'))!
  expect(made.fields).toContainEqual({ name: 'After the installation', value: `\`/pve vm cdrom ${vmid} eject\`` })
  await done('vm start disc')
  const drive = () => installation.sim.cluster.nodes[0]!.config.guests.get(vmid)!.keys.ide2
  const sent = () => installation.sim.cluster.nodes[0]!.processes.get(vmid)!.keys.ide2
  const ejected = await done(`vm cdrom ${vmid} eject`)
  expect(ejected).toMatchObject({ state: 'ok', title: `VM ${vmid} (disc): CD-ROM ide2 is empty` })
  expect(ejected.fields).toContainEqual({ name: 'CD-ROM ide2', value: 'NASAccess:iso/debian-12.iso → empty' })
  expect([drive(), sent()]).toEqual(['none,media=cdrom', 'none,media=cdrom'])
  await done(`ha add ${vmid}`)
  expect(await done('vm cdrom disc virtio-win.iso')).toMatchObject({ state: 'ok' })
  expect(drive()).toMatch(/^NASAccess:iso.virtio-win.iso,media=cdrom/)
  delete installation.sim.cluster.nodes[0]!.config.guests.get(vmid)!.keys.ide2
  const added = await done('vm cdrom disc debian-12.iso')
  expect(added).toMatchObject({
    state: 'warning',
    fields: expect.arrayContaining([expect.objectContaining({ name: 'Warning' })]),
  })
  await done(`ha remove ${vmid}`)
})

test('a VM that ignores the shutdown request keeps running, and the card suggests to stop it', async () => {
  await done('vm create mute node:pve2 storage:local-lvm disk:1G')
  const { vmid } = (await guestNamed('mute'))!
  installation.sim.cluster.nodes[0]!.config.guests.get(vmid)!.keys.acpi = 0
  await done('vm start mute')
  const card = await done('vm shutdown mute timeout:5')
  expect(card).toMatchObject({ state: 'failed', error: { code: 'shutdown-timeout' } })
  expect(card.error?.hint).toContain(`vm stop ${vmid}`)
  expect(card.fields).toContainEqual({
    name: 'Left on the cluster',
    value: `VM ${vmid} (mute) on pve2: running\nFailed, perhaps done in part: Send the request to Proxmox (${vmid})`,
  })
  expect(await done('vm shutdown mute timeout:5 force:true')).toMatchObject({ state: 'ok' })
})

test('a failback that is cancelled begins no further migration, and the next one moves the rest', async () => {
  const { clock } = installation.sim.cluster
  const recovered: Record<string, string> = {}
  for (const name of ['first', 'second']) {
    await done(`vm create ${name} node:pve1 storage:Storage disk:1G start:true`)
    recovered[`vm:${(await guestNamed(name))!.vmid}`] = 'pve1'
  }

  await clock.advance(20)
  const incident = makeResolvedIncident({ id: 'i-000001', node: 'pve3', atSeconds: clock.now(), recovered })
  const redis = connect(parseRedisUrl(installation.redis.url)!, 'queue', () => {})
  await new IncidentStore(redis, 'workers', installation.recordCrypto).commit('main', [
    { before: undefined, after: incident },
  ])
  redis.disconnect()

  clock.setSpeed(0)
  const ended = done('ha failback pve3')
  const { guests } = installation.sim.cluster.nodes[0]!.config
  await until(async () => {
    await clock.advance(0.2)
    return [...guests.values()].some(({ lock }) => lock === 'migrate')
  }, 'the first migration')
  const { id } = await chat.card(({ title }) => title === 'Moving 2 guests back to pve3', 'the running job')
  await chat.click('operator', id, 'cancel')
  const cancelled = await ended
  clock.setSpeed(20)

  expect(visibleText(cancelled)).toContain('Not back: first, second')
  expect(await guestNamed('second')).toMatchObject({ node: 'pve1' })
  expect(await done('ha failback pve3')).toMatchObject({ state: 'ok', title: 'Moved back: 2 of 2 guests' })
  expect(await guestNamed('second')).toMatchObject({ node: 'pve3', status: 'running' })
})

test('clones of one template that are ordered at the same time become one VM each', async () => {
  const names = ['a', 'b', 'c', 'd'].map((letter) => `twin-${letter}`)
  for (const name of names) await chat.say('operator', `vm clone debian-12-template name:${name} full:true`, 'clones')
  const cards = await until(async () => {
    const seen = (await chat.messages('clones')).filter(({ author }) => author === 'quorum')
    const ended = seen.filter(({ message }) => ['ok', 'failed'].includes(message.state))
    return ended.length === names.length ? ended : undefined
  }, 'all clones')
  expect(cards.map(({ message }) => message.error)).toEqual(names.map(() => undefined))
  const numbers = await Promise.all(names.map(async (name) => (await guestNamed(name))?.vmid))
  expect(new Set(numbers).size).toBe(names.length)
})

test('a machine that was changed after the decision is not deleted', async () => {
  await done('vm create late node:pve3 storage:local-lvm disk:1G')
  const { vmid } = (await guestNamed('late'))!
  const config = installation.sim.cluster.nodes[0]!.config
  const from = Math.max(0, ...(await chat.messages()).map(({ seq }) => seq))
  await chat.say('operator', 'vm delete late')
  const waiting = (action: string) =>
    until(
      async () =>
        (await chat.messages('general', from)).find(({ message }) => message.actions?.some(({ id }) => id === action)),
      action,
    )
  const { id } = await waiting('confirm')
  await chat.click('operator', id, 'confirm')
  await waiting('approve')
  config.guests.get(vmid)!.keys.cores = 7
  await chat.click('admin', id, 'approve')
  const again = await until(
    async () => (await chat.messages('general', from)).find(({ message }) => message.text?.includes('Changed: cores.')),
    'a new decision',
  )
  expect(again.id).toBe(id)
  expect(await guestNamed('late')).toBeDefined()
})
