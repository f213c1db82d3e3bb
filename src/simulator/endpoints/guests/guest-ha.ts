/**
 * Simulates starting, stopping and migrating a guest that is under high availability (HA). Based on
 * `test/recordings/ha.jsonl.gz`.
 *
 * Proxmox doesn't act on such a guest directly. The tasks `hastart`, `hastop` and `hamigrate` only pass a request to
 * the HA manager, and succeed after about a second, before anything has happened to the guest. The manager reads the
 * request in its next round and may drop it. The actual work is done by a later task of `root@pam`, such as `qmstart`.
 */

import { fail } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { noteHaRequest } from '../../harm/addresses.ts'
import { isHaManaged } from '../../model/ha.ts'
import { isQuorate } from '../../model/model.ts'
import type { Context } from '../../requests/router.ts'

/** Returns the HA service ID of the request's guest (`vm:100` or `ct:100`), or `undefined` if it isn't under HA. */
export const haSid = ({ config, vmid }: Context) => [`vm:${vmid}`, `ct:${vmid}`].find((sid) => isHaManaged(config, sid))

/** Formats a service ID for the log: `vm:100` becomes `VM 100`. */
const guestName = (sid: string) => sid.toUpperCase().replace(':', ' ')

export function haStart(ctx: Context, sid: string) {
  const command = `ha-manager set ${sid} --state started`
  return startHaTask(ctx, 'hastart', `start for ${guestName(sid)}`, command, ({ resources }) => {
    const resource = resources.get(sid)
    if (!resource) throw failedCommand(command)
    resource.keys.state = 'started'
    noteHaRequest(ctx, ctx.vmid)
  })
}

/** Asks HA to stop the guest. A timeout of 0 kills it without a clean shutdown. */
export function haStop(ctx: Context, sid: string, timeoutSeconds: number) {
  const command = `stop ${sid} ${timeoutSeconds}`
  return startHaTask(
    ctx,
    'hastop',
    `stop for ${guestName(sid)}`,
    `ha-manager crm-command ${command}`,
    // `commands` is the queue that the HA manager reads in its next round.
    ({ commands }) => {
      commands.push(command)
    },
  )
}

export function haMigrate(ctx: Context, sid: string, target: string) {
  const command = `migrate ${sid} ${target}`
  const description = `migration for ${guestName(sid)} to node ${target}`
  return startHaTask(ctx, 'hamigrate', description, `ha-manager ${command}`, ({ commands }) => {
    commands.push(command)
  })
}

const failedCommand = (command: string) => fail(`command '${command}' failed: exit code 255`)

/**
 * Starts the task that passes a request to HA, by calling `apply` on the HA configuration. Without quorum, the task
 * fails after ten seconds with an error that quotes `command`.
 */
function startHaTask(
  ctx: Context,
  type: string,
  description: string,
  command: string,
  apply: (ha: Context['config']['ha']) => void,
): Json {
  return ctx.task(type, ctx.vmid, async (task) => {
    task.log(`Requesting HA ${description}`)
    await task.sleep(0.9)
    if (!isQuorate(ctx.sim, task.node)) {
      await task.sleep(9.1)
      task.log(`cfs-lock 'domain-ha' error: no quorum!`)
      throw failedCommand(command)
    }
    apply(ctx.config.ha)
  })
}
