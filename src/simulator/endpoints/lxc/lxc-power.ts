/**
 * Starts and stops containers. Unlike for VMs, a wrong state is an error of the call:
 * test/recordings/daily/lxc.jsonl.gz.
 *
 * For example, stopping a stopped container is answered with 500, while the same call for a VM gives a task that ends
 * OK. For a container under high availability (HA), start, stop and shutdown only pass a request to HA, which later
 * runs the task bodies that this file exports.
 */

import { badParams, fail } from '../../base/fault.ts'
import { listDisks, listUsedStorages } from '../../model/drives.ts'
import type { NodeContext } from '../../model/model.ts'
import { type Context, checkQuorum, type Routes } from '../../requests/router.ts'
import type { TaskRun } from '../../system/tasks.ts'
import { checkLock, findGuest } from '../guests/guest-configs.ts'
import { haSid, haStart, haStop } from '../guests/guest-ha.ts'
import { withGuestLock } from '../guests/guest-locks.ts'
import { applyPending } from '../guests/guest-update.ts'
import { kill, launch, overruleShutdowns, powerDown, waitForCeph } from '../qemu/qemu-process.ts'
import { activate, requireEnabledStorage, requireVolume } from '../storage/storage-access.ts'

export const routes: Routes = {
  'POST /nodes/{node}/lxc/{vmid}/status/start': start,
  'POST /nodes/{node}/lxc/{vmid}/status/stop': stop,
  'POST /nodes/{node}/lxc/{vmid}/status/shutdown': shutdown,
  'POST /nodes/{node}/lxc/{vmid}/status/reboot': reboot,
}

/** Proxmox's default for shutdown and reboot. */
const SHUTDOWN_TIMEOUT_SECONDS = 60

/** What a `vzstart` task does. The HA daemons use it too. */
export const containerStart =
  (place: NodeContext, vmid: number): TaskRun =>
  (task) =>
    withGuestLock(place, vmid, task, async () => {
      const guest = findGuest(place, vmid, 'lxc')
      if (guest.template) throw fail(`you can't start a CT if it's a template`)
      checkLock(guest)

      applyPending(place, guest)
      await waitForCeph(place, guest, task)
      for (const storage of listUsedStorages(guest.keys)) activate(place, requireEnabledStorage(place, storage))
      for (const { drive } of listDisks(guest.keys)) requireVolume(place, drive.file)

      await task.sleep(2)
      launch(place, guest)
    })

function start(ctx: Context) {
  checkQuorum(ctx)
  if (ctx.node.processes.has(ctx.vmid)) throw fail(`CT ${ctx.vmid} already running`)
  const sid = haSid(ctx)
  return sid === undefined ? ctx.task('vzstart', ctx.vmid, containerStart(ctx, ctx.vmid)) : haStart(ctx, sid)
}

function checkRunning(ctx: Context) {
  findGuest(ctx, ctx.vmid, 'lxc')
  if (!ctx.node.processes.has(ctx.vmid)) throw fail(`CT ${ctx.vmid} not running`)
}

function stop(ctx: Context) {
  checkRunning(ctx)
  const overrules = ctx.flag('overrule-shutdown')
  const sid = haSid(ctx)
  if (overrules && sid !== undefined) throw badParams({ 'overrule-shutdown': 'Not applicable for HA resources.' })
  if (sid !== undefined) return haStop(ctx, sid, 0)

  return ctx.task('vzstop', ctx.vmid, (task) => {
    if (overrules) overruleShutdowns(ctx, 'vzshutdown', task)
    return containerStop(ctx, ctx.vmid)(task)
  })
}

export const containerStop =
  (place: NodeContext, vmid: number): TaskRun =>
  (task) =>
    withGuestLock(place, vmid, task, async () => {
      await task.sleep(1)
      kill(place, vmid)
    })

interface ShutdownOptions {
  timeoutSeconds?: number | undefined
  /** Kills a container that does not shut down in time. */
  force?: boolean
}

export const containerShutdown =
  (place: NodeContext, vmid: number, { timeoutSeconds = SHUTDOWN_TIMEOUT_SECONDS, force }: ShutdownOptions): TaskRun =>
  (task) =>
    withGuestLock(place, vmid, task, async () => {
      try {
        await powerDown(place, vmid, task, timeoutSeconds)
      } catch (error) {
        if (task.signal.aborted) throw error
        if (!force) {
          task.log(`command 'lxc-stop -n ${vmid} --nokill --timeout ${timeoutSeconds}' failed: exit code 1`)
          throw fail('container did not stop')
        }
        kill(place, vmid)
      }
    })

function shutdown(ctx: Context) {
  checkRunning(ctx)
  const timeoutSeconds = ctx.optNum('timeout')
  const sid = haSid(ctx)
  if (sid !== undefined) return haStop(ctx, sid, timeoutSeconds ?? SHUTDOWN_TIMEOUT_SECONDS)

  const run = containerShutdown(ctx, ctx.vmid, { timeoutSeconds, force: ctx.flag('forceStop') })
  return ctx.task('vzshutdown', ctx.vmid, run)
}

function reboot(ctx: Context) {
  checkRunning(ctx)
  return ctx.task('vzreboot', ctx.vmid, async (task) => {
    const shutDown = containerShutdown(ctx, ctx.vmid, { timeoutSeconds: ctx.optNum('timeout') })
    await shutDown(task)
    await containerStart(ctx, ctx.vmid)(task)
  })
}
