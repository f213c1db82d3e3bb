/**
 * Simulates a VM's power endpoints: start, stop, shutdown, reboot, reset, suspend and resume. `stop` kills the VM's
 * process, while `shutdown` asks its operating system to power off and waits.
 *
 * For a VM under high availability (HA), start, stop and shutdown only pass a request to HA. The exported `…Worker`
 * functions return the bodies of these three tasks, so that HA and a node's `startall` and `stopall` can run them too.
 *
 * Which errors fail the request and which fail the task is based on `qemu.jsonl.gz` and `locked2.jsonl.gz` in
 * `test/recordings`, and the HA behavior on `ha.jsonl.gz`.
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
import { checkSnippets, checkStartable } from './qemu-start-checks.ts'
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

/** Proxmox's default timeout for a shutdown or reboot. */
const SHUTDOWN_TIMEOUT_SECONDS = 60

interface WorkerOptions {
  skipLock?: boolean
}

/** Returns the body of a `qmstart` task, which starts the VM or resumes it from hibernation. */
export const startWorker =
  (context: NodeContext, vmid: number, options: WorkerOptions = {}): TaskRun =>
  (task) =>
    withGuestLock(context, vmid, task, async () => {
      const guest = findGuest(context, vmid)
      if (guest.template) throw fail(`you can't start a vm if it's a template`)
      const isSuspended = guest.lock === 'suspended'
      if (!options.skipLock && !isSuspended) checkLock(guest)
      if (context.node.processes.has(vmid)) throw fail(`VM ${vmid} already running`)

      // Changes can still be pending if the VM was stopped by a power loss.
      if (!isSuspended) applyPending(context, guest)
      // If a disk is on a Ceph cluster whose monitors have no quorum, QEMU starts but then hangs.
      if (!isSuspended && lacksMonitors(context, guest)) return launchWithoutMonitors(context, guest, task)

      await waitForCeph(context, guest, task)
      checkSnippets(context, guest)
      checkStartable(context, guest, task)

      await task.sleep(isSuspended ? 3 : 1.8)
      if (isSuspended) resumeFromDisk(context, vmid, task)
      launch(context, findGuest(context, vmid))
    })

function start(ctx: Context): Json {
  checkRootOnly(ctx, 'skiplock', 'stateuri', 'migratedfrom', 'migration_type', 'migration_network', 'targetstorage')
  checkQuorum(ctx)

  const sid = haSid(ctx)
  if (sid !== undefined) return haStart(ctx, sid)
  if (hasBackupProcess(ctx)) return ctx.task('qmstart', ctx.vmid, resumeWorker(ctx))
  return ctx.task('qmstart', ctx.vmid, startWorker(ctx, ctx.vmid, { skipLock: ctx.flag('skiplock') }))
}

/**
 * Starts a VM or container on behalf of another task, such as the one that created it. The start runs in a separate
 * task as the same user.
 */
export function startInTask({ sim, auth, cause }: Context, { node }: TaskHandle, vmid: number) {
  const { userid: user, tokenid } = auth
  const context = { sim, node, cause }
  const isContainer = findGuestOnNode(context, vmid)?.type === 'lxc'
  const spec = { type: isContainer ? 'vzstart' : 'qmstart', id: String(vmid), user, tokenid }
  startTask(sim, node, spec, isContainer ? containerStart(context, vmid) : startWorker(context, vmid))
}

/** Returns the body of a `qmstop` task. The task also succeeds if the VM is already stopped. */
export const stopWorker =
  (context: NodeContext, vmid: number, options: WorkerOptions = {}): TaskRun =>
  (task) =>
    withGuestLock(context, vmid, task, async () => {
      const guest = requireGuest(context, vmid)
      if (!context.node.processes.has(vmid)) return
      if (!options.skipLock) checkLock(guest)

      await task.sleep(0.8)
      kill(context, vmid)
    })

function stop(ctx: Context): Json {
  checkRootOnly(ctx, 'skiplock', 'keepActive', 'migratedfrom')
  // `overrule-shutdown` aborts shutdown tasks in progress, which would otherwise hold the VM's lock.
  const overrules = ctx.flag('overrule-shutdown')
  const sid = haSid(ctx)
  if (overrules && sid !== undefined) throw fail('cannot overrule shutdown tasks of HA-managed guests')
  // A timeout of 0 tells HA to kill the VM without a clean shutdown.
  if (sid !== undefined) return haStop(ctx, sid, 0)

  const run = stopWorker(ctx, ctx.vmid, { skipLock: ctx.flag('skiplock') })
  return ctx.task('qmstop', ctx.vmid, (task) => {
    if (overrules) overruleShutdowns(ctx, 'qmshutdown', task)
    return run(task)
  })
}

/** Returns the body of a `qmshutdown` task. With `force`, it kills a VM that doesn't shut down in time. */
export const shutdownWorker =
  (
    context: NodeContext,
    vmid: number,
    options: WorkerOptions & { timeoutSeconds?: number | undefined; force?: boolean } = {},
  ): TaskRun =>
  (task) =>
    withGuestLock(context, vmid, task, async () => {
      const guest = requireGuest(context, vmid)
      if (!context.node.processes.has(vmid)) return
      if (!options.skipLock) checkLock(guest)

      try {
        await powerDown(context, vmid, task, options.timeoutSeconds ?? SHUTDOWN_TIMEOUT_SECONDS)
      } catch (error) {
        if (!options.force || task.signal.aborted) throw error
        task.log('VM still running - terminating now with SIGTERM')
        await task.sleep(0.5)
        kill(context, vmid)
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
  // A paused VM can't react to a shutdown request, so `forceStop` kills it right away.
  const run = isPaused
    ? stopWorker(ctx, vmid, { skipLock })
    : shutdownWorker(ctx, vmid, { timeoutSeconds, force, skipLock })
  return ctx.task('qmshutdown', vmid, run)
}

/** Starts a reboot task, which ends as soon as the VM is off. Proxmox's `qmeventd` then starts the VM again. */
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

/**
 * Starts the VM after a reboot's shutdown. Proxmox's `qm cleanup` calls the start API as root for this, so a VM under
 * HA is left to HA (see `test/recordings/qdevice/other.jsonl.gz`).
 */
function startAfterReboot(ctx: Context): void {
  const { sim, node, vmid } = ctx
  if (!isRunning(node) || !isQuorate(sim, node) || !findGuestOnNode(ctx, vmid)) return

  const owner = { id: String(vmid), user: 'root@pam' }
  if (haSid(ctx) === undefined) startTask(sim, node, { ...owner, type: 'qmstart' }, startWorker(ctx, vmid))
  else
    startTask(sim, node, { ...owner, type: 'hastart' }, async (task) => task.log(`Requesting HA start for VM ${vmid}`))
}

/** Starts a task that calls `run`, provided that the VM is running and isn't locked (or `skiplock` is set). */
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
  // The lock `suspended` marks a hibernated VM. It has no process, so resuming it means starting it.
  if (requireGuest(ctx, ctx.vmid).lock === 'suspended') {
    return ctx.task('qmresume', ctx.vmid, startWorker(ctx, ctx.vmid))
  }

  requireRunning(ctx, ctx.vmid)
  if (hasBackupProcess(ctx)) return ctx.task('qmresume', ctx.vmid, resumeWorker(ctx))
  return withRunningVm(ctx, 'qmresume', resumeWorker(ctx))
}

/**
 * Returns whether the VM has a process and is locked by a backup. That lock doesn't prevent resuming the process, and a
 * start request then resumes it too.
 */
const hasBackupProcess = (ctx: Context): boolean =>
  ctx.node.processes.has(ctx.vmid) && findGuestOnNode(ctx, ctx.vmid)?.lock === 'backup'

const resumeWorker =
  (ctx: Context) =>
  async (task: TaskHandle): Promise<void> => {
    await task.sleep(0.1)
    resumeProcess(ctx, ctx.vmid)
  }
