import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { type Message, runAction } from '../../../src/core/message.ts'
import { escalationSeverity } from '../../../src/features/incidents/faults/urgency.ts'
import type { Incident } from '../../../src/features/incidents/incidents.ts'
import {
  crashGuest,
  freezeOnFullStorage,
  freezeVm,
  killGuestForMemory,
  rebootFromInside,
  shutDownFromInside,
} from '../../../src/simulator/faults/guest-faults.ts'
import { freeStorage } from '../../../src/simulator/faults/storage-faults.ts'
import type { SimCluster } from '../../../src/simulator/model/model.ts'
import { visibleText } from '../../card-text.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { simInstallation } from '../../fixtures/sim-installation.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { WatchedCluster } from '../../fixtures/watched-cluster.ts'
import { inWholeRun } from '../../sample.ts'

const listButtons = ({ actions = [] }: Message) => actions.map(({ id }) => id)

/** The stories follow each other on one cluster: db1 starts at boot, lab1 and dns1 do not, and web1 is under HA. */
describe('guests that die or freeze on a watched cluster', () => {
  let testRedis: TestRedis
  let harness: CommandHarness
  let cluster: WatchedCluster
  let sim: SimCluster
  const paths = { db1: '/nodes/pve2/qemu/100', lab1: '/nodes/pve2/qemu/101', dns1: '/nodes/pve2/lxc/102' }

  beforeAll(async () => {
    testRedis = await TestRedis.start()
    harness = await CommandHarness.open({ speed: 0 })
    sim = harness.sim.cluster
    cluster = await WatchedCluster.watch(testRedis, harness.sim)
    harness.services.incidents = cluster.incidents
    cluster.oncall = harness.oncall
    harness.oncall.now = () => Math.round(sim.clock.now() * 1000)

    await cluster.addVm(100, 'db1', 'pve2')
    await cluster.call('PUT', `${paths.db1}/config`, { onboot: 1 })
    await cluster.addVm(101, 'lab1', 'pve2')
    await cluster.addVm(103, 'web1', 'pve3', { ha: true })

    const ostemplate = 'local:vztmpl/debian-12-standard_12.12-1_amd64.tar.zst'
    await cluster.run('POST', '/nodes/pve2/lxc', { vmid: 102, hostname: 'dns1', storage: 'local-lvm', ostemplate })
    await cluster.run('POST', `${paths.dns1}/status/start`)
    await cluster.pass(30)
  })

  afterAll(async () => {
    await harness.proxmox.close()
    await testRedis.close()
  })

  const listOpen = () => cluster.incidents.list({ live: true, limit: 10 })

  /** Waits for the one open incident and its diagnosis. */
  async function awaitIncident() {
    await cluster.until('an incident', async () => (await listOpen()).length > 0, 120)
    await cluster.pass(8)

    const [incident, ...others] = await listOpen()
    expect(others).toEqual([])
    const [[en], [es]] = [await cluster.cards(), await cluster.cards('guardia')]
    return { incident: incident!, en: en!, es: es! }
  }

  /** Waits for the end of the incident, and until another fault no longer belongs to it. */
  async function awaitResolved(): Promise<Message> {
    await cluster.until('the end of the incident', async () => (await listOpen()).length === 0, 120)
    await cluster.pass(72, 6)
    return (await cluster.cards())[0]!
  }

  async function start(...names: (keyof typeof paths)[]): Promise<Message> {
    for (const name of names) await cluster.run('POST', `${paths[name]}/status/start`)
    return awaitResolved()
  }

  /** Presses a button of the incident in a channel or a direct message, and returns what was ordered. */
  async function press({ id }: Incident, line: string, target: 'web:general' | 'web:operator') {
    const key = `${id}.${target.replace(':', '.')}`
    await harness.outbox.put({ key, target, message: { title: id, state: 'failed' }, stage: 1 })

    const jobCount = harness.enqueued.length
    await harness.click(key, runAction(line), 'operator', undefined, target)
    return harness.enqueued.slice(jobCount).map(({ payload }) => payload)
  }

  test('a VM that the kernel killed: the card, why and down name the cause, and onboot makes it urgent', async () => {
    killGuestForMemory(sim, 100)
    const { incident, en, es } = await awaitIncident()
    expect(en.title).toBe('VM 100 (db1) stopped: pve2 ran out of memory')
    expect(es.title).toBe('VM 100 (db1) se detuvo: pve2 se quedó sin memoria')
    expect((await harness.say(`incident show ${incident.id}`)).log?.join()).toContain('Out of memory: Killed process')
    expect(listButtons(en)).toContain(runAction('vm start 100'))
    expect([incident.severity, escalationSeverity(incident)]).toEqual(['warning', 'critical'])

    expect(await press(incident, 'vm start 100', 'web:general')).toMatchObject([{ vmid: 100, action: 'start' }])

    const why = await harness.say('why db1', 'viewer')
    expect(why).toMatchObject({ title: en.title, state: 'failed' })
    expect(why.log).toBeUndefined()

    const down = await harness.say('down')
    expect(down.title).toBe('1 guest down')
    expect(visibleText(down)).toContain('db1: pve2 ran out of memory')

    expect((await start('db1')).text).toMatch(/^db1 is running\. Approximate downtime: db1 \d+/)
  })

  test.each([
    ['lab1', 101, crashGuest, 'VM 101 (lab1) stopped: QEMU crashed'],
    ['dns1', 102, crashGuest, 'CT 102 (dns1) stopped: its init crashed'],
    ['dns1', 102, killGuestForMemory, 'CT 102 (dns1) stopped: memory limit reached'],
  ] as const)('%s (%i) has its cause named, and pages nobody without onboot', async (name, vmid, plant, title) => {
    plant(sim, vmid)
    const { incident, en } = await awaitIncident()
    expect([en.title, escalationSeverity(incident)]).toEqual([title, 'warning'])
    await start(name)
  })

  test('a shutdown from inside has an unknown cause, and stays resolved once a person says so', async () => {
    shutDownFromInside(sim, 101)
    const { incident, en, es } = await awaitIncident()
    expect(en).toMatchObject({ title: 'VM 101 (lab1) stopped, cause unknown', state: 'warning' })
    expect(es.title).toBe('VM 101 (lab1) se detuvo, causa desconocida')
    expect((await harness.say(`incident show ${incident.id}`)).log).toBeUndefined()

    await cluster.incidents.act(incident.id, { kind: 'resolve', by: 'web:ana' }, {})
    await cluster.pass(120, 6)
    expect(await listOpen()).toEqual([])
    await start('lab1')
  })

  test('guests that die together share a card, on which each has its own cause', async () => {
    killGuestForMemory(sim, 100)
    shutDownFromInside(sim, 101)
    const { en } = await awaitIncident()
    expect(en.title).toBe('2 guests stopped')
    expect(en.text).toContain('db1: pve2 ran out of memory')
    expect(en.text).toContain('lab1: The log of pve2 shows no crash')
    await start('db1', 'lab1')
  })

  test('a VM under HA that freezes on a full storage is critical until it runs again', async () => {
    const storage = freezeOnFullStorage(sim, 103)
    const { incident, en, es } = await awaitIncident()
    expect(incident.severity).toBe('critical')
    expect(en.title).toBe('VM 103 (web1) is frozen by an I/O error: storage Storage is full')
    expect(es.text).toContain('el almacenamiento Storage está al 100 %')
    expect(listButtons(en)).toContain(runAction('vm resume 103'))

    expect((await harness.say('why web1')).title).toBe(en.title)
    expect((await harness.say('down')).title).toBe('1 guest down')
    expect((await harness.say('vm list')).title).toContain('1 frozen')
    expect((await harness.say('vm show web1')).title).toContain('frozen (I/O error)')
    expect((await harness.say('status')).title).toContain('1 VM frozen by an I/O error')
    expect((await harness.say('vm start web1')).error?.code).toBe('is-frozen')

    freeStorage(sim, sim.nodes[2]!, storage)
    expect(await press(incident, 'vm resume 103', 'web:operator')).toMatchObject([{ vmid: 103, action: 'resume' }])
    await cluster.run('POST', '/nodes/pve3/qemu/103/status/resume')
    expect((await awaitResolved()).title).toBe('Resolved: VM 103 (web1) was frozen by an I/O error')
  })

  test.each(['ignore', ...inWholeRun('freeze')])(
    'a VM that crashes while HA is disarmed with %s is urgent',
    async (mode) => {
      await cluster.call('POST', '/cluster/ha/status/disarm-ha', { 'resource-mode': mode })
      await cluster.pass(60)
      crashGuest(sim, 103)
      await cluster.pass(80)
      const incident = (await listOpen()).find(({ problems }) => problems.some(({ key }) => key === 'died vm:103'))
      expect(escalationSeverity(incident!)).toBe('critical')
      const card = (await cluster.cards()).find(({ title }) => title === 'VM 103 (web1) stopped: QEMU crashed')
      expect(listButtons(card!)).toContain(runAction('why 103'))
      expect(visibleText(await harness.say('why web1'))).toMatch(/disarmed/)

      await cluster.call('POST', '/cluster/ha/status/arm-ha')
      await awaitResolved()
    },
  )

  test('a freeze that no storage explains has an unknown cause, and ends when the VM is stopped', async () => {
    freezeVm(sim, 101)
    expect((await awaitIncident()).en.title).toBe('VM 101 (lab1) is frozen by an I/O error, cause unknown')

    await cluster.run('POST', `${paths.lab1}/status/stop`)
    expect((await awaitResolved()).text).toBe('lab1 was stopped.')
  })

  test('a reboot from inside, and a backup job in stop mode with a VM that is off, are no events', async () => {
    const eventCount = (await cluster.events()).length
    rebootFromInside(sim, 102)
    await cluster.pass(60)
    await cluster.run('POST', '/nodes/pve2/vzdump', { vmid: '100,101,102', mode: 'stop', storage: 'NASAccess' })
    await cluster.pass(90)
    expect(await cluster.announced(eventCount)).toEqual([])
  })

  test.each<[string, () => Promise<unknown>]>([
    [
      'its first start',
      async () => {
        await cluster.run('POST', '/nodes/pve1/qemu', { vmid: 110, name: 'new1', scsi0: 'Storage:1' })
        await cluster.run('POST', '/nodes/pve1/qemu/110/status/start')
      },
    ],
    [
      'a stop and a start',
      async () => {
        await cluster.run('POST', '/nodes/pve1/qemu/110/status/stop')
        await cluster.run('POST', '/nodes/pve1/qemu/110/status/start')
      },
    ],
    ['a migration', () => cluster.run('POST', '/nodes/pve1/qemu/110/migrate', { target: 'pve3', online: 1 })],
  ])('a VM that crashes right after %s has an incident with the cause', async (_, prepare) => {
    await prepare()
    crashGuest(sim, 110)
    const { incident, en } = await awaitIncident()
    expect(en.title).toBe('VM 110 (new1) stopped: QEMU crashed')

    await cluster.run('POST', `/nodes/${incident.problems[0]!.node}/qemu/110/status/start`)
    await awaitResolved()
  })

  test('a muted guest is still down for everybody who asks, and the next guest with its VMID is not muted', async () => {
    const readAlerts = async (line: string) => (await harness.say(line)).fields?.find(({ name }) => name === 'Alerts')
    const path = '/nodes/pve1/qemu/120'
    await cluster.addVm(120, 'noisy', 'pve1')
    await harness.say('oncall maintenance noisy')
    crashGuest(sim, 120)
    expect((await awaitIncident()).incident.announced?.id).toBe('w-1')
    expect((await readAlerts('why noisy'))?.value).toMatch(/^muted until .* w-1/)
    for (const line of ['down', 'status']) expect((await harness.say(line)).state).toMatch(/warning|failed/)

    await cluster.run('DELETE', path)
    await awaitResolved()
    await cluster.addVm(120, 'noisy', 'pve1')
    expect(await readAlerts('why noisy')).toBeUndefined()
    crashGuest(sim, 120)
    expect((await awaitIncident()).incident.announced).toBeUndefined()
    expect((await harness.say('oncall maintenance')).title).toBe('Maintenance windows: 0')

    await cluster.run('DELETE', path)
    await awaitResolved()
  })

  test('with a token that lacks Sys.Syslog the incident opens, names the privilege, and is still urgent', async () => {
    const { access } = sim.nodes[0]!.config
    const auditor = { path: '/', roleid: 'PVEAuditor', propagate: true }
    access.acl = [
      { ...auditor, type: 'user', ugid: 'quorum@pve' },
      { ...auditor, type: 'token', ugid: harness.sim.readToken.id },
    ]

    crashGuest(sim, 100)
    const { incident, en, es } = await awaitIncident()
    expect(en.title).toBe('VM 100 (db1) stopped, cause unknown')
    for (const { text } of [en, es]) expect(text).toContain('Sys.Syslog')
    expect(escalationSeverity(incident)).toBe('critical')
  })
})

test('vm resume says that a VM froze again while its storage is full, and succeeds once there is room', async () => {
  const harness = await CommandHarness.open()
  const installation = await simInstallation(harness)
  try {
    const { cluster } = harness.sim
    await harness.machine(100, 'db1', { node: 'pve1' })
    await installation.carryOut('vm start 100', { crashes: false })
    const storage = freezeOnFullStorage(cluster, 100)

    const refused = await installation.carryOut('vm resume 100', { crashes: false })
    expect(refused.card.error?.code).toBe('frozen-again')

    freeStorage(cluster, cluster.nodes[0]!, storage)
    const resumed = await installation.carryOut('vm resume 100', { crashes: false })
    expect(resumed.card).toMatchObject({ state: 'ok', title: 'VM 100 (db1) resumed' })
  } finally {
    await installation.close()
    await harness.close()
  }
})
