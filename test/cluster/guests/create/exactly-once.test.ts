/**
 * `vm create` makes exactly one VM and touches no other, although other clients take VMIDs, the worker crashes or Redis
 * loses its data. A failed job says what it has left.
 */
import { describe, expect, test } from 'vitest'
import create from '../../../../commands/vm/create.ts'
import { GiB } from '../../../../src/core/values/args.ts'
import { fail } from '../../../../src/simulator/base/fault.ts'
import { killTasks } from '../../../../src/simulator/system/tasks.ts'
import { strings } from '../../../commands/fixtures/harness.ts'
import { Crash, useSite } from './site.ts'

const site = useSite()
type Job = Awaited<ReturnType<typeof site.queue>>

const unproven = 'VMID 100 has an unfinished guest, which may be that of another client.'

const vmidsOfApp = () => site.named('app').map(({ vmid }) => vmid)
const listCreations = () =>
  site.writes
    .filter(({ path }) => /\/(?:qemu|clone)$/.test(path))
    .map(({ params }) => Number(params.newid ?? params.vmid))
const leftoversOf = async ({ worker, hookContext }: Job) => worker.leftovers!(hookContext as never)
const notesOf = async (job: Job) => (await leftoversOf(job)).filter((note) => typeof note === 'string').join('\n')

/** Calls `race` just before Proxmox gets each request that creates a VM, up to `count` times. */
function beforeCreation(race: (vmid: number) => void, count = 1): void {
  site.beforeCall = ({ method, path, params }) => {
    const isCreation = method === 'POST' && /\/(?:qemu|clone)$/.test(path)
    if (isCreation && count-- > 0) race(Number(params.newid ?? params.vmid))
  }
}
const takeVmid = (vmid: number) => site.addGuest(vmid, {}, { node: 'pve3', lock: 'clone' })

/** Runs the job until Proxmox has started the task of this step, and lets that task run for some seconds. */
async function crashIn(job: Job, steps: RegExp, seconds: number): Promise<void> {
  job.afterSend = (step) => {
    if (steps.test(step)) throw new Crash()
  }
  await expect(job.run()).rejects.toBeInstanceOf(Crash)
  job.afterSend = undefined
  await site.cluster.clock.advance(seconds)

  // Proxmox may write the description last, so an unfinished guest must be recognized without it.
  for (const guest of site.config.guests.values()) if (guest.lock === 'create') guest.keys = {}
}

describe.each([
  ['an empty VM', 'node:pve1'],
  ['a VM from a template', 'template:cloud node:pve1'],
])('%s', (_kind, source) => {
  const queue = (args = 'start:false') => site.queue(`${source} ${args}`)
  const creation = /create|clone/

  test('gets the lowest VMID that no guest has and no other job has claimed', async () => {
    for (const vmid of [100, 102]) site.addGuest(vmid, { name: `old${vmid}` })
    const job = await queue()
    job.reservedByOthers = ['vmid:101']
    await job.run()
    expect(listCreations()).toEqual([103])
  })

  test.each(['a guest', 'a job'])('is not created if %s has taken its typed VMID since the plan', async (taker) => {
    const job = await queue('vmid:150')
    if (taker === 'a guest') takeVmid(150)
    else job.reservedByOthers = ['vmid:150']
    expect(await job.fail()).toBe('vmid-taken')
    expect([site.writes, await leftoversOf(job)]).toEqual([[], []])
  })

  test('takes another VMID if another client is faster, and shows only that one', async () => {
    beforeCreation(takeVmid)
    const job = await queue()
    await job.run()

    expect(listCreations()).toEqual([100, ...vmidsOfApp()])
    expect(job.cardFields).toEqual([{ name: 'VMID', value: String(vmidsOfApp()[0]) }])
    expect(site.keysOf(100)).toEqual({})
    expect(await notesOf(job)).toContain(`vm delete ${vmidsOfApp()[0]}`)
  })

  test('fails and leaves nothing if another client is faster with its typed VMID', async () => {
    beforeCreation(takeVmid)
    const job = await queue('vmid:150')
    expect(await job.fail()).toBe('vmid-taken')
    expect(listCreations()).toEqual([150])
    expect(await leftoversOf(job)).toEqual([{ undone: 'create' }, { undone: 'clone' }])
  })

  test('says that its typed VMID is taken, if Proxmox only complains of the lock', async () => {
    beforeCreation((vmid) => {
      takeVmid(vmid)
      throw fail(`can't lock file '/var/lock/qemu-server/lock-${vmid}.conf' - got timeout`)
    })
    expect(await (await queue('vmid:150')).fail()).toBe('vmid-taken')
  })

  test.each([
    ['unable to create VM # - VM is locked (create)', 20],
    ["can't lock file '/var/lock/qemu-server/lock-#.conf' - got timeout", 20],
    ["can't lock file '/var/lock/qemu-server/lock-9001.conf' - got timeout", 1],
    ['no space left on device', 1],
  ])('that always fails with "%s" is tried %i times', async (message, count) => {
    beforeCreation((vmid) => {
      throw fail(message.replace('#', String(vmid)))
    }, 30)
    const job = await queue()
    await job.fail()
    expect(listCreations()).toHaveLength(count)
    expect(new Set(listCreations()).size > 1, 'whether it looked above the lowest VMID').toBe(count > 1)
    expect(await leftoversOf(job)).toContainEqual({ undone: 'create' })
  })

  test.each([
    ['has other notes', 'accepted', { description: 'The new server' }],
    ['has another name', 'accepted', { name: 'renamed' }],
    ['has other notes and another name', 'given up', { description: 'Theirs', name: 'theirs' }],
    ["has another job's marker", 'given up', { description: 'Quorum job j-other' }],
  ])('that %s by the end of its task is %s', async (_what, result, keys) => {
    const job = await queue('vmid:150 start:false')
    job.afterSend = async () => {
      await site.cluster.clock.advance(30)
      Object.assign(site.keysOf(150), keys)
    }
    if (result === 'accepted') await job.run()
    else expect([await job.fail(), await leftoversOf(job)]).toEqual(['vmid-taken', []])
    expect(listCreations()).toEqual([150])
  })

  test.each([
    ['while its task runs', 0.35, 'keeps'],
    ['after its task', 30, 'keeps'],
    ['while its task runs', 0.35, 'loses'],
    ['after its task', 30, 'loses'],
  ])('exists once after a crash %s (%d s), if Redis %s the steps', async (_when, seconds, redis) => {
    const job = await queue()
    await crashIn(job, creation, seconds)
    if (redis === 'loses') job.forget()
    await job.run()
    expect([listCreations(), vmidsOfApp()]).toEqual([[100], [100]])
  })

  /** Returns a job that has lost its steps, while another job's VM 100 of the same name is so many seconds old. */
  async function loseStepsBesideOther(seconds: number, args = ''): Promise<Job> {
    const [other, job] = [await queue(), await queue(`start:false ${args}`)]
    beforeCreation(() => {
      throw fail('no space left on device')
    })
    await job.fail()
    job.forget()
    await crashIn(other, creation, seconds)
    return job
  }

  test.each([0.35, 30])("does not adopt another job's VM of the same name, %d s after that began", async (seconds) => {
    const job = await loseStepsBesideOther(seconds)
    job.reservedByOthers = ['vmid:100']
    expect(await job.worker.findsOwnChange!(job.hookContext as never)).toBe(false)
    await job.run()
    expect([vmidsOfApp(), job.hookContext.results.listNumbers('choose')]).toEqual([[100, 101], [1]])
  })

  test('does not adopt an unfinished VM that another token is creating', async () => {
    const job = await loseStepsBesideOther(0.35)
    const task = site.node('pve1').tasks[0]!
    Object.assign(task, { tokenid: 'terraform', upid: task.upid.replace(/![^:]+/, '!terraform') })
    await job.run()
    expect([vmidsOfApp(), job.hookContext.results.listNumbers('choose')]).toEqual([[100, 101], [1]])
  })

  test('does not adopt an unfinished VM with another VMID than the typed one', async () => {
    const job = await loseStepsBesideOther(0.35, 'vmid:150')
    await job.run()
    expect(vmidsOfApp()).toEqual([100, 150])
  })

  test('keeps its plan after a loss of data, once its VM exists', async () => {
    const job = await queue()
    await crashIn(job, creation, 30)
    expect(await job.worker.findsOwnChange!(job.hookContext as never)).toBe(true)
  })

  test('does not return to a VMID that it gave up before a crash', async () => {
    beforeCreation(takeVmid)
    const job = await queue()
    await job.run()
    site.config.guests.delete(100)
    site.node('pve1').tasks = site.node('pve1').tasks.filter(({ exitstatus }) => exitstatus === 'OK')
    job.upids.delete('clone')

    await job.run()
    expect(listCreations()).toHaveLength(2)
  })

  test('is started once after a crash during its start, and is reported as complete meanwhile', async () => {
    const job = await queue('start:true')
    await crashIn(job, /start/, 0)
    expect(await notesOf(job)).toMatch(/VM 100 \(app\).*pve1.*`vm start 100`/s)

    await job.run()
    expect(site.writes.filter(({ path }) => path.endsWith('/start'))).toHaveLength(1)
    expect(site.isRunning(100)).toBe(true)
  })

  test('is offered for deletion if its task was killed, but not if the VMID has changed hands', async () => {
    const job = await queue()
    job.afterSend = async () => {
      await site.cluster.clock.advance(0.35)
      killTasks(site.cluster, site.node('pve1'))
    }
    await job.fail()
    expect(await notesOf(job)).toContain('`vm delete 100`')
    expect(await notesOf(job)).not.toContain('vm start')

    takeVmid(100)
    expect(await notesOf(job)).toBe(unproven)

    site.config.guests.delete(100)
    await site.cluster.clock.advance(5)
    await site.harness.proxmox.createGuest('pve1', 'qemu', { vmid: 100 })
    expect(await notesOf(job)).toBe(unproven)
  })

  test("does not claim another client's unfinished guest after its own task failed and cleaned up", async () => {
    const job = await queue('storage:local-lvm')
    site.node('pve1').local.get('local-lvm')!.lockedUntil = Infinity
    await job.fail()
    site.addGuest(100, {}, { lock: 'clone' })
    expect(await notesOf(job)).toBe(unproven)

    // The cluster's list doesn't show a guest on another node yet.
    takeVmid(100)
    site.setRow('qemu/100', { vmid: 999 })
    expect(await notesOf(job)).toMatch(/unknown.*100/)
  })
})

test('the disk that a failed creation has left is named, with the command that removes it', async () => {
  site.node('pve2').local.get('local-lvm')!.failsEfiDisks = true
  const job = await site.queue('preset:windows-11 storage:local-lvm')
  await job.fail()
  expect(await notesOf(job)).toContain('`storage delete local-lvm:vm-100-disk-0 node:pve2`')
})

describe('the retry of a VM from a template', () => {
  async function failAndRetry(): Promise<Job> {
    const job = await site.queue('template:cloud cores:3 for:1d')
    site.beforeCall = ({ method }) => {
      if (method === 'PUT') throw fail('got timeout')
    }
    await expect(job.run()).rejects.toThrow()
    expect(job.expiries, 'the reminder of a VM whose settings failed').toHaveLength(1)
    site.beforeCall = undefined
    job.forget()
    job.id += '-r1'
    return job
  }

  test('finishes the clone of the failed run, and does not start it again if a user has done that', async () => {
    const job = await failAndRetry()
    const { proxmox } = site.harness
    await proxmox.guestPower({ node: 'pve2', kind: 'qemu', vmid: 100 }, 'start')
    await site.cluster.clock.advance(10)
    site.node('pve2').tasks = []

    expect(await job.worker.canResume!(job.hookContext as never)).toBe(true)
    await job.run()
    expect(listCreations()).toEqual([100])
    expect(site.writes.filter(({ path }) => path.endsWith('/start'))).toHaveLength(1)
    expect(await notesOf(job)).not.toContain('another client')
  })

  test('names the clone of the failed run if it fails too', async () => {
    const job = await failAndRetry()
    site.beforeCall = ({ method }) => {
      if (method === 'PUT') throw fail('got timeout')
    }

    await expect(job.run()).rejects.toThrow()

    expect(await notesOf(job)).toContain('vm delete 100')
  })

  test.each([
    ['is still being created', { lock: 'create' }],
    ["is somebody's clone of ours, which has no name in the list yet", { keys: { name: 'copy' }, createdAt: Infinity }],
  ])('does not continue with a guest that %s', async (_what, change) => {
    const job = await failAndRetry()
    const guest = site.config.guests.get(100)!
    Object.assign(guest, change, { keys: { ...guest.keys, ...('keys' in change ? change.keys : {}) } })
    expect(await job.worker.canResume!(job.hookContext as never)).toBe(false)
  })
})

test("a clone is recognized by its disks' names in the log of an older Proxmox", async () => {
  const job = await site.queue('template:9000 storage:local-lvm start:false')
  await site.harness.proxmox.cloneGuest({ node: 'pve1', kind: 'qemu', vmid: 9000 }, { newid: 300 })
  job.reservedByOthers = ['vmid:300']
  await crashIn(job, /clone/, 600)
  for (const [i, task] of site.node('pve1').tasks.entries()) {
    task.lines = [
      'create full clone of drive scsi0 (local-lvm:vm-9000-disk-0)',
      `"vm-${[300, 100][i]}-disk-0" created.`,
    ]
  }

  job.forget()
  await job.run()
  expect(listCreations()).toEqual([300, 100])
  expect([...job.upids.values()]).toEqual([site.node('pve1').tasks[1]!.upid])
})

describe('after a crash, a clone task without a VMID in its log', () => {
  const cloneForOther = () =>
    site.harness.proxmox.cloneGuest({ node: 'pve1', kind: 'qemu', vmid: 9000 }, { newid: 300 })

  /**
   * Crashes the job `seconds` after it has sent its clone, resumes it, and returns whether it took up its own task.
   * `other` changes the earlier task.
   */
  async function resumesOwnTask(job: Job, other: object = {}, seconds = 30): Promise<boolean> {
    await crashIn(job, /clone/, seconds)
    const { tasks } = site.node('pve1')
    const own = tasks.at(-1)!
    // The tasks may still be running, so hide the lines that they will log too.
    for (const task of tasks)
      Object.assign(task, { lines: Object.assign([], { push: () => 0 }) }, task === own ? {} : other)

    await job.run()
    return [...job.upids.values()].includes(own.upid)
  }

  test("counts as the job's own if it is the only one", async () => {
    expect(await resumesOwnTask(await site.queue('template:9000 start:false'))).toBe(true)
    expect(listCreations()).toEqual([100])
  })

  test.each([
    ['names another VMID', { lines: ['creating a clone of VM 9000 with ID 300'] }],
    ['has failed on a lock', { exitstatus: "can't lock file '/var/lock/pve-storage-x' - got timeout" }],
    ['has lost its VMID', { exitstatus: 'unable to create VM 100 - VM is locked (create)' }],
    ['has failed for another reason', { exitstatus: 'clone failed: no space left on device' }],
  ])("beside another task that %s counts as the job's own", async (_what, other) => {
    const job = await site.queue('template:9000 start:false')
    await cloneForOther()
    await site.cluster.clock.advance(30)
    expect(await resumesOwnTask(job, other)).toBe(true)
  })

  test.each([
    ['has finished', 600],
    ['is still running', 0],
  ])('beside a task that looks the same is not sent again if it %s', async (_state, seconds) => {
    const job = await site.queue('template:9000 storage:local-lvm start:false')
    await cloneForOther()
    await site.cluster.clock.advance(30)

    await resumesOwnTask(job, {}, seconds)

    expect(listCreations()).toEqual([300, 100])
  })

  test.each(['pve1', 'pve2'])(
    'beside one from before the order, by the clock of %s, is not sent again',
    async (node) => {
      await cloneForOther()
      await site.cluster.clock.advance(30)
      const job = await site.queue('template:9000 start:false')
      Object.assign(job.order, { node, since: site.cluster.clock.now() })

      await resumesOwnTask(job)

      expect(listCreations()).toEqual([300, 100])
    },
  )

  test('is sent if the tasks that look like it are all those of others', async () => {
    const job = await site.queue('template:9000 start:false')
    for (const newid of [300, 301]) {
      await site.harness.proxmox.cloneGuest({ node: 'pve1', kind: 'qemu', vmid: 9000 }, { newid })
      await site.cluster.clock.advance(30)
    }
    for (const task of site.node('pve1').tasks) task.lines = []

    job.forget()
    await job.run()

    expect(listCreations()).toEqual([300, 301, 100])
  })
})

describe('a resumed job that finds a finished task for the VMID of its empty VM', () => {
  test.each([
    ['no longer exists', undefined, 1],
    ['has the same name and no notes', { name: 'app' }, 2],
    ['has the same name and other notes', { name: 'app', description: 'Theirs' }, 2],
  ])('sends its own request if that guest %s', async (_what, keys, count) => {
    const job = await site.queue('node:pve1 start:false')
    beforeCreation(() => {
      throw fail('no space left on device')
    })
    await job.fail()
    await site.harness.proxmox.createGuest('pve1', 'qemu', { vmid: 100 })
    await site.cluster.clock.advance(30)
    if (keys) site.addGuest(100, keys)
    else site.config.guests.delete(100)

    site.writes = []
    await job.run()
    expect([listCreations()[0], vmidsOfApp().length]).toEqual([100, count])
  })

  test('reports the failure of that task if it has left an empty guest', async () => {
    const job = await site.queue('node:pve1 start:false')
    await crashIn(job, /create/, 0.35)
    killTasks(site.cluster, site.node('pve1'))

    await job.fail()
    expect(listCreations()).toEqual([100])
  })
})

test('a retry creates the VM if the failed run has left none', async () => {
  const job = await site.queue('template:cloud start:false')
  job.id += '-r1'
  await job.run()
  expect(vmidsOfApp()).toEqual([100])
})

test.each([
  ['is still the same', true, () => {}],
  ['is that of another clone', false, () => site.node('pve1').tasks[0]!.lines.splice(0, Infinity, 'with ID 300')],
])('the guest of a killed clone task that %s is offered for deletion: %s', async (_what, isOffered, change) => {
  const job = await site.queue('template:9000 node:pve1')
  await crashIn(job, /clone/, 0.35)
  killTasks(site.cluster, site.node('pve1'))
  await job.fail()
  site.addGuest(100, {}, { lock: 'clone' })

  change()
  expect((await notesOf(job)).includes('`vm delete 100`')).toBe(isOffered)
})

describe('in a block that is pasted again, `vm create app`', () => {
  const addApp = (vmid: number, more = {}) => site.addGuest(vmid, { name: 'app', cores: 3, memory: '2048' }, more)

  async function countsAsDone(args: object = {}, pools?: string[]): Promise<boolean> {
    const { reader: proxmox, services } = site.harness
    const caller = { language: 'en', pools }
    const context = { args: { name: 'app', ...args }, proxmox, services, caller, strings: strings.en, cluster: 'main' }
    const typed = Object.fromEntries(Object.entries(context.args).map(([name, value]) => [name, String(value)]))
    return (await create.describeExisting!(context as never, typed)) !== undefined
  }

  test.each([
    ['is one of two with that name', () => addApp(101)],
    ['is locked', () => addApp(100, { lock: 'clone' })],
    ['is a template', () => addApp(100, { template: true })],
    ['is a container', () => site.addGuest(100, { hostname: 'app' }, { type: 'lxc' })],
  ])('does not count as done if the guest %s', async (_what, change) => {
    addApp(100)
    expect(await countsAsDone()).toBe(true)
    change()
    expect(await countsAsDone()).toBe(false)
  })

  test("counts as done only if the VM is in one of the user's pools", async () => {
    addApp(100)
    site.setRow('qemu/100', { pool: 'web' })
    expect([await countsAsDone({}, ['web']), await countsAsDone({}, ['lab'])]).toEqual([true, false])
  })

  test.each([
    ['vmid', 100, 101],
    ['node', 'PVE1', 'pve2'],
    ['pool', 'web', 'lab'],
    ['cores', 3, 2],
    ['memory', 2 * GiB, GiB],
    ['disk', { bytes: 8 * GiB }, { bytes: 9 * GiB }],
    ['disk', { bytes: 8 * GiB }, { bytes: 8 * GiB, storage: 'local-lvm' }],
    ['start', false, true],
  ])('counts as done with %s %j, and not with %j', async (name, same, other) => {
    addApp(100)
    site.setRow('qemu/100', { pool: 'web', maxdisk: 8 * GiB })
    expect([await countsAsDone({ [name]: same }), await countsAsDone({ [name]: other })]).toEqual([true, false])
  })
})
