/**
 * Starts and stops VMs. Which errors come before the task and which in it: test/recordings/qemu.jsonl.gz,
 * locked2.jsonl.gz. For VMs under HA the calls only send a request to HA: ha.jsonl.gz.
 *
 * `stop` kills the VM's process, and `shutdown` asks its system to power off and waits. Start, stop and shutdown are
 * the calls that go to high availability (HA). The exported `…Worker` functions are the bodies of their tasks, which HA
 * and a node's `startall` and `stopall` run too.
 */

import { fail } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { bootAgain } from '../../model/guest-system.ts'
import { isQuorate, isRunning, type NodeContext } from '../../model/model.ts'
import { type Context, checkQuorum, type Routes } from '../../requests/router.ts'
import { startTask, type TaskHandle, type TaskRun } from '../../system/tasks.ts'
import { checkLock, findGuest, findGuestOnNode, requireGuest, requireRunning } from '../guests/guest-configs.ts'
import { haSid, haStart, haStop } from '../guests/guest-ha.ts'
import { withGuestLock } from '../guests/guest-locks.ts'
import { applyPending } from '../guests/guest-update.ts'
import { containerStart } from '../lxc/lxc-power.ts'
import {
  checkSnippets,
  checkStartable,
  kill,
  lacksMonitors,
  launch,
  launchWithoutMonitors,
  overruleShutdowns,
  powerDown,
  resumeProcess,
  setQmpStatus,
  waitForCeph,
} from './qemu-process.ts'
import { checkRootOnly } from './qemu-rights.ts'
import { resumeFromDisk, suspendToDisk } from './qemu-suspend.ts'

export const routes: Routes = {
  'POST /nodes/{node}/qemu/{vmid}/status/start': start,
  'POST /nodes/{node}/qemu/{vmid}/status/stop': stop,
  'POST /nodes/{node}/qemu/{vmid}/status/shutdown': shutdown,
  'POST /nodes/{node}/qemu/{vmid}/status/reboot': reboot,
  'POST /nodes/{node}/qemu/{vmid}/status/reset': reset,
  'POST /nodes/{node}/qemu/{vmid}/status/suspend': suspend,
  'POST /nodes/{node}/qemu/{vmid}/status/resume': resume,
}

/** Proxmox's default for shutdown and reboot. */
const SHUTDOWN_TIMEOUT_SECONDS = 60

interface WorkerOptions {
  skipLock?: boolean
}

/** What a `qmstart` task does. The HA daemons use it too. */
export const startWorker =
  (place: NodeContext, vmid: number, options: WorkerOptions = {}): TaskRun =>
  (task) =>
    withGuestLock(place, vmid, task, async () => {
      const guest = findGuest(place, vmid)
      if (guest.template) throw fail(`you can't start a vm if it's a template`)
      const isSuspended = guest.lock === 'suspended'
      if (!options.skipLock && !isSuspended) checkLock(guest)
      if (place.node.processes.has(vmid)) throw fail(`VM ${vmid} already running`)

      // Changes are still pending if the node lost its power.
      if (!isSuspended) applyPending(place, guest)
      if (!isSuspended && lacksMonitors(place, guest)) return launchWithoutMonitors(place, guest, task)

      await waitForCeph(place, guest, task)
      checkSnippets(place, guest)
      checkStartable(place, guest, task)

      await task.sleep(isSuspended ? 3 : 1.8)
      if (isSuspended) resumeFromDisk(place, vmid, task)
      launch(place, findGuest(place, vmid))
    })

function start(ctx: Context): Json {
  checkRootOnly(ctx, 'skiplock', 'stateuri', 'migratedfrom', 'migration_type', 'migration_network', 'targetstorage')
  checkQuorum(ctx)

  const sid = haSid(ctx)
  if (sid !== undefined) return haStart(ctx, sid)
  if (hasBackupProcess(ctx)) return ctx.task('qmstart', ctx.vmid, resumeWorker(ctx))
  return ctx.task('qmstart', ctx.vmid, startWorker(ctx, ctx.vmid, { skipLock: ctx.flag('skiplock') }))
}

/** Starts a guest after another task has created it: in a task of its own, as the same user. */
export function startInTask({ sim, auth }: Context, { node }: TaskHandle, vmid: number) {
  const { userid: user, tokenid } = auth
  const place = { sim, node }
  const isContainer = findGuestOnNode(place, vmid)?.type === 'lxc'
  const spec = { type: isContainer ? 'vzstart' : 'qmstart', id: String(vmid), user, tokenid }
  startTask(sim, node, spec, isContainer ? containerStart(place, vmid) : startWorker(place, vmid))
}

/** What a `qmstop` task does. It succeeds if the VM is already stopped. */
export const stopWorker =
  (place: NodeContext, vmid: number, options: WorkerOptions = {}): TaskRun =>
  (task) =>
    withGuestLock(place, vmid, task, async () => {
      const guest = requireGuest(place, vmid)
      if (!place.node.processes.has(vmid)) return
      if (!options.skipLock) checkLock(guest)

      await task.sleep(0.8)
      kill(place, vmid)
    })

function stop(ctx: Context): Json {
  checkRootOnly(ctx, 'skiplock', 'keepActive', 'migratedfrom')
  const overrules = ctx.flag('overrule-shutdown')
  const sid = haSid(ctx)
  if (overrules && sid !== undefined) throw fail('cannot overrule shutdown tasks of HA-managed guests')
  if (sid !== undefined) return haStop(ctx, sid, 0)

  const run = stopWorker(ctx, ctx.vmid, { skipLock: ctx.flag('skiplock') })
  return ctx.task('qmstop', ctx.vmid, (task) => {
    if (overrules) overruleShutdowns(ctx, 'qmshutdown', task)
    return run(task)
  })
}

/** What a `qmshutdown` task does. With `force` it kills a VM that does not shut down in time. */
export const shutdownWorker =
  (
    place: NodeContext,
    vmid: number,
    options: WorkerOptions & { timeoutSeconds?: number | undefined; force?: boolean } = {},
  ): TaskRun =>
  (task) =>
    withGuestLock(place, vmid, task, async () => {
      const guest = requireGuest(place, vmid)
      if (!place.node.processes.has(vmid)) return
      if (!options.skipLock) checkLock(guest)

      try {
        await powerDown(place, vmid, task, options.timeoutSeconds ?? SHUTDOWN_TIMEOUT_SECONDS)
      } catch (error) {
        if (!options.force || task.signal.aborted) throw error
        task.log('VM still running - terminating now with SIGTERM')
        await task.sleep(0.5)
        kill(place, vmid)
      }
    })

function shutdown(ctx: Context): Json {
  const { vmid } = ctx
  checkRootOnly(ctx, 'skiplock', 'keepActive')

  const isPaused = ['paused', 'prelaunch', 'suspended'].includes(ctx.node.processes.get(vmid)?.qmpstatus ?? '')
  const force = ctx.flag('forceStop')
  if (isPaused && !force) throw fail('VM is paused - cannot shutdown')

  const timeoutSeconds = ctx.optNum('timeout')
  const sid = haSid(ctx)
  if (sid !== undefined) return haStop(ctx, sid, timeoutSeconds ?? SHUTDOWN_TIMEOUT_SECONDS)

  const skipLock = ctx.flag('skiplock')
  const run = isPaused
    ? stopWorker(ctx, vmid, { skipLock })
    : shutdownWorker(ctx, vmid, { timeoutSeconds, force, skipLock })
  return ctx.task('qmshutdown', vmid, run)
}

/** The task ends when the VM is off. qmeventd then starts it again. */
function reboot(ctx: Context): Json {
  const { vmid } = ctx
  if (requireRunning(ctx, vmid).qmpstatus === 'paused') throw fail('VM is paused - cannot shutdown')

  return ctx.task('qmreboot', vmid, (task) =>
    withGuestLock(ctx, vmid, task, async () => {
      checkLock(findGuest(ctx, vmid))
      await powerDown(ctx, vmid, task, ctx.optNum('timeout') ?? SHUTDOWN_TIMEOUT_SECONDS)
      ctx.sim.clock.after(1.5, () => startAfterReboot(ctx))
    }),
  )
}

/** `qm cleanup` calls the API's start as root (test/recordings/qdevice/other.jsonl.gz), which leaves an HA guest to HA. */
function startAfterReboot(ctx: Context): void {
  const { sim, node, vmid } = ctx
  if (!isRunning(node) || !isQuorate(sim, node) || !findGuestOnNode(ctx, vmid)) return

  const owner = { id: String(vmid), user: 'root@pam' }
  if (haSid(ctx) === undefined) startTask(sim, node, { ...owner, type: 'qmstart' }, startWorker(ctx, vmid))
  else
    startTask(sim, node, { ...owner, type: 'hastart' }, async (task) => task.log(`Requesting HA start for VM ${vmid}`))
}

/** A task on a running VM that respects the lock. */
const withRunningVm = (ctx: Context, type: string, run: (task: TaskHandle) => Promise<void>): Json =>
  ctx.task(type, ctx.vmid, (task) =>
    withGuestLock(ctx, ctx.vmid, task, async () => {
      if (!ctx.flag('skiplock')) checkLock(findGuest(ctx, ctx.vmid))
      requireRunning(ctx, ctx.vmid)
      await run(task)
    }),
  )

function reset(ctx: Context): Json {
  checkRootOnly(ctx, 'skiplock')
  const process = requireRunning(ctx, ctx.vmid)
  return withRunningVm(ctx, 'qmreset', async (task) => {
    await task.sleep(0.2)
    bootAgain(process, ctx.sim.clock.now())
  })
}

function suspend(ctx: Context): Json {
  checkRootOnly(ctx, 'skiplock')
  requireRunning(ctx, ctx.vmid)

  if (!ctx.flag('todisk')) {
    return withRunningVm(ctx, 'qmpause', async (task) => {
      await task.sleep(0.1)
      setQmpStatus(ctx, ctx.vmid, 'paused')
    })
  }

  if (haSid(ctx) !== undefined) throw fail(`Cannot suspend HA managed VM to disk`)
  return withRunningVm(ctx, 'qmsuspend', (task) => suspendToDisk(ctx, ctx.vmid, task))
}

function resume(ctx: Context): Json {
  checkRootOnly(ctx, 'skiplock', 'nocheck')
  if (requireGuest(ctx, ctx.vmid).lock === 'suspended') {
    return ctx.task('qmresume', ctx.vmid, startWorker(ctx, ctx.vmid))
  }

  requireRunning(ctx, ctx.vmid)
  if (hasBackupProcess(ctx)) return ctx.task('qmresume', ctx.vmid, resumeWorker(ctx))
  return withRunningVm(ctx, 'qmresume', resumeWorker(ctx))
}

/** The lock of a backup does not keep a VM's process from being resumed, and a start then does the same. */
const hasBackupProcess = (ctx: Context): boolean =>
  ctx.node.processes.has(ctx.vmid) && findGuestOnNode(ctx, ctx.vmid)?.lock === 'backup'

const resumeWorker =
  (ctx: Context) =>
  async (task: TaskHandle): Promise<void> => {
    await task.sleep(0.1)
    resumeProcess(ctx, ctx.vmid)
  }
