import { describe, expect, test } from 'vitest'
import type { OncallPlan } from '../../../src/cluster/access/oncall-plan.ts'
import type { LogLine } from '../../../src/cluster/nodes/logs/parse-log.ts'
import type { ClusterEvent, EventKind } from '../../../src/core/cluster-events.ts'
import { applyAction } from '../../../src/features/incidents/actions.ts'
import { applyEvents } from '../../../src/features/incidents/apply-events.ts'
import { incidentCard } from '../../../src/features/incidents/cards/incident-card.ts'
import { findDeathEvidence } from '../../../src/features/incidents/faults/death-evidence.ts'
import { findFreezeCause } from '../../../src/features/incidents/faults/freeze-cause.ts'
import type { FaultCause, FaultDiagnosis } from '../../../src/features/incidents/faults/guest-fault.ts'
import { diagnoseIncidents } from '../../../src/features/incidents/faults/record-diagnoses.ts'
import type { Incident } from '../../../src/features/incidents/incidents.ts'
import type { OncallMaintenanceWindow } from '../../../src/features/incidents/oncall/oncall.ts'
import { pagerDue } from '../../../src/features/incidents/oncall/pager-sync.ts'
import { pagesDue } from '../../../src/features/incidents/oncall/paging.ts'
import { type Severities, severityOf } from '../../../src/features/watch/severity.ts'
import type { StorageOnNode } from '../../../src/proxmox/port.ts'
import { en } from '../../../src/text/en.ts'

const nightMs = Date.parse('2026-01-01T03:00:00Z')

/** The incidents of a cluster whose guests all run on pve1, beginning at three in the night. */
class Cluster {
  all: Incident[] = []
  now = nightMs
  severities: Severities = {}
  diagnosisCount = 0
  #eventCount = 0

  report(kind: EventKind, ...vmids: number[]): this {
    const events = vmids.map((vmid): ClusterEvent => {
      const common = { kind, cluster: 'main', severity: severityOf({ kind }), at: new Date(this.now).toISOString() }
      const event: ClusterEvent = { ...common, key: String(++this.#eventCount).padStart(4, '0'), node: 'pve1' }
      return kind.startsWith('guest.') ? { ...event, guest: `vm:${vmid}`, values: { name: `db${vmid}` } } : event
    })
    const makeId = (value: unknown) => (value as string[]).at(-1)!
    return this.#store(applyEvents(this.all, events, { now: this.now, severities: this.severities, makeId }))
  }

  wait(seconds: number): this {
    this.now += seconds * 1000
    return this
  }

  act(kind: 'ack' | 'resolve'): this {
    const result = applyAction(this.all[0]!, { kind, by: 'web:ana' }, { now: this.now, samePerson: Object.is })
    return result.done ? this.#store([result.incident]) : this
  }

  async diagnose(
    onboot: NonNullable<FaultDiagnosis['onboot']>,
    cause: FaultCause = { code: 'no-evidence' },
  ): Promise<void> {
    await diagnoseIncidents({
      diagnose: async (faults) => {
        this.diagnosisCount += 1
        return new Map(faults.map(({ key }) => [key, { cause, onboot }]))
      },
      readIncidents: async () => this.all,
      commit: async (before, after) => {
        if (!this.all.includes(before)) return 'conflict'
        this.#store([after])
        return 'stored'
      },
      now: () => this.now,
    })
  }

  /** The people, and the pager, that the first incident wakes now. */
  listWoken(plan: OncallPlan, windows: readonly OncallMaintenanceWindow[] = []): string[] {
    const context = { now: this.now, plan, swaps: [], windows }
    const woken = pagesDue(this.all[0]!, context, context.plan.rotation?.everyone ?? []).flatMap(
      ({ person }) => person ?? [],
    )
    if (pagerDue(this.all[0]!, undefined, context)) woken.push('pager')
    return woken
  }

  #store(changed: readonly Incident[]): this {
    this.all = [...new Map([...this.all, ...changed].map((incident) => [incident.id, incident])).values()]
    return this
  }
}

const reader = { strings: en, language: 'en', tz: 'UTC', nameOf: String } as const

const listStates = ({ all }: Cluster) => all.map(({ kind, state }) => `${kind} ${state}`)

describe('incidents of guests that die or freeze', () => {
  test('300 guests that die together have one short card, which is resolved when the last one runs', () => {
    const vmids = Array.from({ length: 300 }, (_, index) => 100 + index)
    const cluster = new Cluster().report('guest.died', ...vmids)
    const card = incidentCard(cluster.all[0]!, reader)
    expect(card.title).toBe('300 guests stopped')
    expect(JSON.stringify(card).length).toBeLessThan(1500)

    expect(listStates(cluster.report('guest.back', ...vmids.slice(1)))).toEqual(['guest.died open'])
    expect(listStates(cluster.report('guest.deleted', 100))).toEqual(['guest.died resolved'])
  })

  test('a later death, and a freeze, do not disappear in an incident that is open', () => {
    const cluster = new Cluster().report('node.lost', 0).report('guest.died', 100).report('guest.io-error', 101)
    cluster.wait(600).report('guest.died', 102)
    expect(listStates(cluster)).toEqual(['node.lost open', 'guest.died open', 'guest.io-error open', 'guest.died open'])
  })

  test('a guest that dies again after a person resolved its incident has a new one', () => {
    const cluster = new Cluster().report('guest.died', 100).act('resolve')
    cluster.wait(60).report('guest.back', 100).wait(10).report('guest.died', 100)
    expect(listStates(cluster)).toEqual(['guest.died resolved', 'guest.died open'])
  })

  test('an incident with the subject of release 0.3.0 follows its guest to the end', () => {
    const cluster = new Cluster().report('guest.io-error', 100)
    cluster.all = [{ ...cluster.all[0]!, subject: 'frozen vm:100' }]

    expect(listStates(cluster.wait(600).report('guest.halted', 100))).toEqual(['guest.io-error open'])
    expect(listStates(cluster.wait(600).report('guest.back', 100))).toEqual(['guest.io-error resolved'])
  })

  test('the death of a frozen VM keeps the incident of its freeze open', () => {
    const cluster = new Cluster().report('guest.io-error', 100).wait(600).report('guest.died', 100)
    expect(listStates(cluster)).toEqual(['guest.io-error open'])
  })

  test('the start of a guest whose incident is long gone posts nothing', () => {
    expect(new Cluster().report('guest.back', 100).all).toEqual([])
  })

  test.each([
    ['nas', ['run.storage.show.nas', 'run.vm.resume.100']],
    ['nas.old', ['run.vm.resume.100', 'run.vm.screen.100']],
  ])('a VM that froze on the storage %s has only buttons that work', async (storage, buttons) => {
    const cluster = new Cluster().report('guest.io-error', 100)
    await cluster.diagnose('no', { code: 'storage-unavailable', storage })
    const { actions = [] } = incidentCard(cluster.all[0]!, reader)
    expect(actions.map(({ id }) => id).filter((id) => id.startsWith('run.'))).toEqual(buttons)
  })

  test('of two workers, only one looks for the cause', async () => {
    const cluster = new Cluster().report('guest.died', 100)
    await Promise.all([cluster.diagnose('no'), cluster.diagnose('no')])
    await cluster.diagnose('no')
    expect(cluster.diagnosisCount).toBe(1)
  })
})

describe('who is woken by a guest that died', () => {
  const everybody = [{ afterMs: 0, notify: ['channel', 'person', 'pager'] }] as const
  const channel = [{ afterMs: 0, notify: ['channel'] }] as const
  const defaultPlan: OncallPlan = {
    tz: 'UTC',
    rotation: { everyone: ['ana'], handoff: { weekday: 1, minute: 540 } },
    policy: { critical: everybody, warning: channel, info: channel },
  }
  const eagerPlan: OncallPlan = { ...defaultPlan, policy: { ...defaultPlan.policy, warning: everybody } }

  test.each(['yes', 'unknown'] as const)('onboot %s: the person on call, also in quiet hours', async (onboot) => {
    const cluster = new Cluster().report('guest.died', 100)
    await cluster.diagnose(onboot)
    expect(cluster.all[0]!.severity).toBe('warning')
    expect(cluster.listWoken({ ...defaultPlan, quiet: { fromMinute: 22 * 60, toMinute: 7 * 60 } })).toEqual([
      'ana',
      'pager',
    ])
  })

  test('without onboot: nobody, even if the policy pages for warnings', async () => {
    const cluster = new Cluster().report('guest.died', 100)
    expect(cluster.listWoken(eagerPlan)).toEqual([])
    await cluster.diagnose('no')
    expect(cluster.wait(3600).listWoken(eagerPlan)).toEqual([])
  })

  test('without onboot: the person on call, if the configuration makes every death critical', () => {
    const cluster = new Cluster()
    cluster.severities = { 'guest.died': 'critical' }
    expect(cluster.report('guest.died', 100).listWoken(defaultPlan)).toEqual(['ana', 'pager'])
  })

  test.each([
    ['no', []],
    ['yes', ['ana', 'pager']],
  ] as const)('a second guest with onboot %s after an acknowledgement: %o', async (onboot, woken) => {
    const cluster = new Cluster().report('guest.died', 100)
    await cluster.diagnose('yes')
    await cluster.act('ack').wait(30).report('guest.died', 101).diagnose(onboot)
    expect(cluster.listWoken(defaultPlan)).toEqual(woken)
  })

  test('in a maintenance window of its node: nobody, though a frozen VM still pages', async () => {
    const windows = [
      { id: 'm-1', cluster: 'main', node: 'pve1', from: nightMs, until: nightMs + 1000 } as OncallMaintenanceWindow,
    ]
    const cluster = new Cluster().report('guest.died', 100)
    await cluster.diagnose('yes')
    expect(cluster.listWoken(defaultPlan, windows)).toEqual([])
    expect(new Cluster().report('guest.io-error', 100).listWoken(defaultPlan, windows)).toEqual(['ana', 'pager'])
  })

  const mute = (vmid: number, changes: Partial<OncallMaintenanceWindow> = {}): OncallMaintenanceWindow => ({
    id: `w-${vmid}`,
    cluster: 'main',
    guest: { sid: `vm:${vmid}`, title: `VM ${vmid}`, seenAtSeconds: 0 },
    from: nightMs,
    until: nightMs + 3_600_000,
    by: 'web:ana',
    ...changes,
  })

  test.each(['guest.died', 'guest.io-error', 'guest.halted', 'guest.error', 'guest.not-started'] as const)(
    '%s of a muted guest: nobody until the window ends',
    async (kind) => {
      const cluster = new Cluster().report(kind, 100)
      await cluster.diagnose('yes')
      expect(cluster.listWoken(eagerPlan, [mute(100)])).toEqual([])
      expect(cluster.listWoken(eagerPlan, [mute(1000), mute(100, { cluster: 'other' })])).toEqual(['ana', 'pager'])
      expect(cluster.wait(3600).listWoken(eagerPlan, [mute(100)])).toEqual(['ana', 'pager'])
    },
  )

  test("a muted guest's node, and a guest that fails with it unless that is muted too: everybody", () => {
    expect(new Cluster().report('node.lost', 0).listWoken(defaultPlan, [mute(100)])).toEqual(['ana', 'pager'])

    const cluster = new Cluster().report('guest.io-error', 100, 101)
    expect(cluster.listWoken(defaultPlan, [mute(100)])).toEqual(['ana', 'pager'])
    expect(cluster.listWoken(defaultPlan, [mute(100), mute(101)])).toEqual([])
  })

  test('a guest that is muted after its alert: the pager is acknowledged, and triggered again after the window', () => {
    const cluster = new Cluster().report('guest.io-error', 100).wait(60)
    const windows = [mute(100, { from: cluster.now })]
    const askPager = (state: Parameters<typeof pagerDue>[1]) =>
      pagerDue(cluster.all[0]!, state, { now: cluster.now, plan: defaultPlan, swaps: [], windows })

    const update = askPager({ alerts: 1, state: 'triggered' })
    expect(update).toMatchObject({ action: 'acknowledge', keys: [1] })
    expect([askPager(update?.leaves), cluster.listWoken(defaultPlan, windows)]).toEqual([undefined, []])
    cluster.wait(3600)
    expect(askPager(update?.leaves)).toMatchObject({ action: 'trigger', keys: [2] })
  })
})

describe('evidence in the log of a node', () => {
  const kernel = (text: string): LogLine => ({ atSeconds: 0, program: 'kernel', text })
  const scopeEnd = (vmid: number, atSeconds = 1): LogLine => {
    return { atSeconds, program: 'systemd', pid: 1, text: `${vmid}.scope: Deactivated successfully.` }
  }
  const segfault = kernel('CPU 0/KVM[4242]: segfault at 18 ip 000055d1c8a4b7e3')
  const trap = (file: string) =>
    kernel(
      `traps: worker[4242] general protection fault ip:55d1c8a4b7e3 sp:7ffd0 error:0 in ${file}[55d1c8a00000+62c000]`,
    )
  const assertion = { ...kernel("kvm: ../block/io.c:12: drain: Assertion `bs' failed."), program: 'QEMU', pid: 4242 }
  const oomKill = (group: string, task: string) =>
    kernel(`oom-kill:constraint=CONSTRAINT_MEMCG,nodemask=(null),task_memcg=${group},task=${task},pid=4242,uid=0`)

  test.each<[string, LogLine[], string[]]>([
    ['a segfault, after which one VM ends', [segfault, scopeEnd(100)], ['vm:100 segfault']],
    ['a trap in another thread of QEMU', [trap('qemu-system-x86_64'), scopeEnd(100)], ['vm:100 segfault']],
    ['a trap in another program', [trap('ceph-osd'), scopeEnd(100)], []],
    ['a failed assertion', [assertion, scopeEnd(100)], ['vm:100 abort']],
    ['a segfault, after which two VMs end', [segfault, scopeEnd(100), scopeEnd(101)], []],
    ['a segfault long before the end of a VM', [segfault, scopeEnd(100, 30)], []],
    ['the kill of the init of a container', [oomKill('/lxc/101/ns/init.scope', 'systemd')], ['ct:101 memory-limit']],
    ['the kill of another process in a container', [oomKill('/lxc/101/ns/system.slice/a.service', 'java')], []],
    ['a line that only claims to be from the kernel', [{ ...segfault, pid: 77 }, scopeEnd(100)], []],
  ])('%s', (_, lines, expected) => {
    expect(findDeathEvidence(lines).map(({ guest, cause }) => `${guest} ${cause.code}`)).toEqual(expected)
  })
})

describe('the cause of a freeze', () => {
  const config = { scsi0: 'nas:100/vm-100-disk-0.qcow2,size=8G', ide2: 'isos:iso/debian.iso,media=cdrom' }
  const row = (storage: string, more: Partial<StorageOnNode>): StorageOnNode => {
    return { storage, node: 'pve1', type: 'nfs', status: 'available', shared: true, content: [], total: 100, ...more }
  }

  test.each<[string, StorageOnNode[]]>([
    ['storage-full', [row('nas', { used: 99 })]],
    ['storage-unavailable', [row('nas', { status: 'unknown' }), row('local', {})]],
    ['storages-fine', [row('nas', { used: 50 }), row('isos', { used: 100 })]],
    ['storages-unread', [row('nas', { status: 'unknown' }), row('local', { status: 'unknown' })]],
  ])('%s', (code, storages) => {
    expect(findFreezeCause(config, 'pve1', storages).code).toBe(code)
  })
})

describe('a fault that changes', () => {
  test.each([
    ['guest.io-error', 'guest.halted', 'is not running normally'],
    ['guest.halted', 'guest.died', 'stopped'],
    ['guest.died', 'guest.io-error', 'is frozen'],
    ['guest.silent', 'guest.died', 'stopped'],
  ] as const)('from %s to %s keeps its incident, and alerts again', (first, second, title) => {
    const cluster = new Cluster().report(first, 100).act('ack').wait(600).report(second, 100)
    expect(cluster.all).toMatchObject([{ state: 'open', alerts: 2 }])
    expect(incidentCard(cluster.all[0]!, reader).title).toContain(title)

    cluster.wait(600).report('guest.back', 100)
    expect(cluster.all).toMatchObject([{ state: 'resolved' }])
    expect(incidentCard(cluster.all[0]!, reader).text).toContain('db100 20 min')
  })
})
