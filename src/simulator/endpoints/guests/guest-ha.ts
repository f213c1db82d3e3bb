/**
 * For guests under HA, Proxmox sends a request to HA and the task ends; test/recordings/ha.jsonl.gz.
 *
 * HA is high availability, and a `sid` is its id of a guest. The tasks `hastart`, `hastop` and `hamigrate` end OK after
 * about a second, before anything has happened to the guest. The HA manager reads the request in its next round and may
 * drop it. The real work is a later task of root@pam, such as `qmstart`.
 */
import { fail } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { isHaManaged } from '../../model/ha.ts'
import { isQuorate } from '../../model/model.ts'
import type { Context } from '../../requests/router.ts'

/** `vm:100` or `ct:100` if HA manages the guest of the call. */
export const haSid = ({ config, vmid }: Context) => [`vm:${vmid}`, `ct:${vmid}`].find((sid) => isHaManaged(config, sid))

/** `VM 100`, as the log names it. */
const guestName = (sid: string) => sid.toUpperCase().replace(':', ' ')

export function haStart(ctx: Context, sid: string) {
  const command = `ha-manager set ${sid} --state started`
  return request(ctx, 'hastart', `start for ${guestName(sid)}`, command, ({ resources }) => {
    const resource = resources.get(sid)
    if (!resource) throw failedCommand(command)
    resource.keys.state = 'started'
  })
}

/** 0 seconds: the guest is killed. */
export function haStop(ctx: Context, sid: string, timeoutSeconds: number) {
  const command = `stop ${sid} ${timeoutSeconds}`
  return request(ctx, 'hastop', `stop for ${guestName(sid)}`, `ha-manager crm-command ${command}`, ({ commands }) => {
    commands.push(command)
  })
}

export function haMigrate(ctx: Context, sid: string, target: string) {
  const command = `migrate ${sid} ${target}`
  const what = `migration for ${guestName(sid)} to node ${target}`
  return request(ctx, 'hamigrate', what, `ha-manager ${command}`, ({ commands }) => {
    commands.push(command)
  })
}

const failedCommand = (command: string) => fail(`command '${command}' failed: exit code 255`)

function request(
  ctx: Context,
  type: string,
  what: string,
  command: string,
  apply: (ha: Context['config']['ha']) => void,
): Json {
  return ctx.task(type, ctx.vmid, async (task) => {
    task.log(`Requesting HA ${what}`)
    await task.sleep(0.9)
    if (!isQuorate(ctx.sim, task.node)) {
      await task.sleep(9.1)
      task.log(`cfs-lock 'domain-ha' error: no quorum!`)
      throw failedCommand(command)
    }
    apply(ctx.config.ha)
  })
}
