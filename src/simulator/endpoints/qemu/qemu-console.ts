/**
 * Monitor, keys and consoles of a VM. Nobody connects to a console, so its task ends with a timeout. Recorded in
 * test/recordings/guest.jsonl.gz.
 */
import { fail } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { authId } from '../../requests/permissions.ts'
import type { Context, Routes } from '../../requests/router.ts'
import { isTaskRunning } from '../../system/tasks.ts'
import { findGuest, requireRunning } from '../guests/guest-configs.ts'

export const routes: Routes = {
  'POST /nodes/{node}/qemu/{vmid}/monitor': runMonitorCommand,
  'PUT /nodes/{node}/qemu/{vmid}/sendkey': (ctx) => void requireRunning(ctx, ctx.vmid),
  'POST /nodes/{node}/qemu/{vmid}/vncproxy': openVncConsole,
  'POST /nodes/{node}/qemu/{vmid}/termproxy': openSerialConsole,
}

function runMonitorCommand(ctx: Context): Json {
  const { qmpstatus } = requireRunning(ctx, ctx.vmid)
  const command = ctx.str('command').trim()

  if (command === 'info status') return `VM status: ${qmpstatus}\r\n`
  if (command === 'info version') return '10.0.13\r\n'
  if (command === 'info name') return `${findGuest(ctx, ctx.vmid).keys.name ?? ''}\r\n`

  const [word = ''] = command.split(/\s+/)
  return word === 'info' ? 'Unknown info topic\r\n' : `unknown command: '${word}'\r\n`
}

const FIRST_PORT = 5900

/** Returns the user, a ticket and the next free display port of the node. */
function issueConsoleTicket({ auth, node, now, sim }: Context) {
  const openConsoles = node.tasks.filter((task) => task.type === 'vncproxy' && isTaskRunning(task))
  const hexTime = Math.floor(now).toString(16).toUpperCase()
  const signature = Buffer.from(sim.random.hex(128), 'hex').toString('base64')
  return {
    user: authId(auth),
    ticket: `PVEVNC:${hexTime}::${signature}`,
    port: String(FIRST_PORT + openConsoles.length),
  }
}

function openVncConsole(ctx: Context): Json {
  findGuest(ctx, ctx.vmid)
  const access = issueConsoleTicket(ctx)

  const upid = ctx.task('vncproxy', ctx.vmid, async (task) => {
    task.log(`starting vnc proxy ${task.upid}`)
    task.log(`launch command: /usr/bin/vncterm -port ${access.port}`)
    await task.sleep(10)
    throw fail('connection timed out')
  })

  const password = ctx.flag('generate-password') ? ctx.sim.random.password(8) : undefined
  return { ...access, upid, cert: ctx.node.certificate.pem, password }
}

/** A terminal needs a serial port in the configuration. */
async function openSerialConsole(ctx: Context): Promise<Json> {
  const { keys } = findGuest(ctx, ctx.vmid)
  const access = issueConsoleTicket(ctx)
  const hasSerialPort = Object.keys(keys).some((key) => /^serial\d+$/.test(key))

  const upid = ctx.task('vncproxy', ctx.vmid, async (task) => {
    await task.sleep(hasSerialPort ? 10 : 5.5)
    throw fail(hasSerialPort ? 'connection timed out' : 'unable to find a serial interface')
  })
  if (hasSerialPort) return { ...access, upid }

  await ctx.sim.clock.pause(5.8)
  throw fail(`Timeout while waiting for port '${access.port}' to get ready!`)
}
