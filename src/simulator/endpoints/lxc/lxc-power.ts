/**
 * Simulates starting, stopping, shutting down and rebooting containers. Based on `test/recordings/daily/lxc.jsonl.gz`.
 *
 * Unlike for VMs, the request itself fails if the container is in the wrong state. For example, stopping a stopped
 * container gets a 500 response, while the same request for a VM starts a task that succeeds.
 *
 * For a container under high availability (HA), start, stop and shutdown only pass a request to HA. The HA daemons then
 * run the task bodies that this file exports.
 */

import { badParams, fail } from '../../base/fault.ts'
import { isNetKey, listDisks, listUsedStorages } from '../../model/drives.ts'
import type { GuestConfig } from '../../model/guests.ts'
import type { NodeContext } from '../../model/model.ts'
import { type Context, checkQuorum, type Routes } from '../../requests/router.ts'
import type { TaskHandle, TaskRun } from '../../system/tasks.ts'
import { checkMtu, findPlugError } from '../guests/guest-bridges.ts'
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

/** Proxmox's default timeout for a shutdown or reboot. */
const SHUTDOWN_TIMEOUT_SECONDS = 60

/** Returns the body of a `vzstart` task. */
export const containerStart =
  (context: NodeContext, vmid: number): TaskRun =>
  (task) =>
    withGuestLock(context, vmid, task, async () => {
      const guest = findGuest(context, vmid, 'lxc')
      if (guest.template) throw fail(`you can't start a CT if it's a template`)
      checkLock(guest)

      applyPending(context, guest)
      await waitForCeph(context, guest, task)
      // These calls throw if a storage is unavailable or a volume is missing.
      for (const storage of listUsedStorages(guest.keys)) activate(context, requireEnabledStorage(context, storage))
      for (const { drive } of listDisks(guest.keys)) requireVolume(context, drive.file)
      checkContainerNets(context, guest, task)

      await task.sleep(2)
      launch(context, guest)
    })

/**
 * Throws if a network card can't be connected on this node. As in Proxmox, the error for a missing bridge only says
 * that the start failed, and the cause is in the task's log.
 */
export function checkContainerNets({ node }: NodeContext, guest: GuestConfig, task: Pick<TaskHandle, 'log'>): void {
  for (const [key, value] of Object.entries(guest.keys)) {
    if (!isNetKey(key)) continue
    checkMtu(node, 'lxc', key, String(value))

    const message = findPlugError(node, String(value))
    if (message === undefined) continue
    task.log(message)
    task.log('run_buffer: 571 Script exited with status 2')
    throw fail(`startup for container '${guest.vmid}' failed`)
  }
}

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
  // `overrule-shutdown` aborts shutdown tasks in progress, which would otherwise hold the guest's lock.
  const overrules = ctx.flag('overrule-shutdown')
  const sid = haSid(ctx)
  if (overrules && sid !== undefined) throw badParams({ 'overrule-shutdown': 'Not applicable for HA resources.' })
  if (sid !== undefined) return haStop(ctx, sid, 0)

  return ctx.task('vzstop', ctx.vmid, (task) => {
    if (overrules) overruleShutdowns(ctx, 'vzshutdown', task)
    return containerStop(ctx, ctx.vmid)(task)
  })
}

/** Returns the body of a `vzstop` task, which kills the container. */
export const containerStop =
  (context: NodeContext, vmid: number): TaskRun =>
  (task) =>
    withGuestLock(context, vmid, task, async () => {
      await task.sleep(1)
      kill(context, vmid)
    })

interface ShutdownOptions {
  timeoutSeconds?: number | undefined
  /** Whether to kill the container if it doesn't shut down in time. Otherwise the task fails. */
  force?: boolean
}

/** Returns the body of a `vzshutdown` task. */
export const containerShutdown =
  (
    context: NodeContext,
    vmid: number,
    { timeoutSeconds = SHUTDOWN_TIMEOUT_SECONDS, force }: ShutdownOptions,
  ): TaskRun =>
  (task) =>
    withGuestLock(context, vmid, task, async () => {
      try {
        await powerDown(context, vmid, task, timeoutSeconds)
      } catch (error) {
        if (task.signal.aborted) throw error
        if (!force) {
          task.log(`command 'lxc-stop -n ${vmid} --nokill --timeout ${timeoutSeconds}' failed: exit code 1`)
          throw fail('container did not stop')
        }
        kill(context, vmid)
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
