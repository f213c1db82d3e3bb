/**
 * Simulates the endpoints that send QEMU monitor commands or key presses to a VM, and those that open its consoles.
 * Based on `guest.jsonl.gz` and `power/screen.jsonl.gz` in `test/recordings`.
 *
 * Unlike most requests, `vncproxy` isn't forwarded to the VM's node. Its task runs on the node that received the
 * request, which reaches the VM's node over SSH. The request succeeds even for a stopped VM, because the task only
 * contacts QEMU once a client has connected.
 *
 * Clients can only connect to the VNC screen, and only by WebSocket. The task of any other console fails, usually with
 * a timeout.
 */
import type { WebSocket } from 'ws'
import { fail, PveFault } from '../../base/fault.ts'
import { parseProperties } from '../../base/properties.ts'
import type { Json } from '../../base/reply.ts'
import type { ConfigKeys, GuestProcess } from '../../model/guests.ts'
import { canReach, clusterNodes, isPve9, type SimNode } from '../../model/model.ts'
import { authId } from '../../requests/permissions.ts'
import type { Context, Routes } from '../../requests/router.ts'
import { isTaskRunning, type TaskHandle } from '../../system/tasks.ts'
import { drawScreen, drawSerialTerminal, measureScreen, pressKey } from '../../terminal/guest-screen.ts'
import { QEMU_PIXEL_FORMAT, serveVnc, VNCTERM_PIXEL_FORMAT, type VncDisplay } from '../../terminal/vnc-server.ts'
import { waitForClient } from '../../terminal/waiting-consoles.ts'
import { findGuest, requireRunning } from '../guests/guest-configs.ts'

export const routes: Routes = {
  'POST /nodes/{node}/qemu/{vmid}/monitor': runMonitorCommand,
  'PUT /nodes/{node}/qemu/{vmid}/sendkey': sendKey,
  'POST /nodes/{node}/qemu/{vmid}/vncproxy': openVncConsole,
  'GET /nodes/{node}/qemu/{vmid}/vncwebsocket': (ctx) => ({ port: ctx.str('port') }),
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

/** QEMU's names for the keys of a standard keyboard. */
const KEY_NAMES = new Set([
  ...'abcdefghijklmnopqrstuvwxyz0123456789',
  ...Array.from({ length: 12 }, (_, index) => `f${index + 1}`),
  ...'shift shift_r ctrl ctrl_r alt alt_r meta_l meta_r menu caps_lock num_lock scroll_lock sysrq print pause'.split(
    ' ',
  ),
  ...'ret esc spc tab backspace insert delete home end pgup pgdn up down left right'.split(' '),
  ...'minus equal comma dot slash backslash semicolon apostrophe grave_accent bracket_left bracket_right'.split(' '),
])

function sendKey(ctx: Context): void {
  const process = requireRunning(ctx, ctx.vmid)
  const key = ctx.str('key')
  // Reject unknown keys without a message. QEMU's error contains a carriage return, which makes Proxmox's HTTP server
  // drop the whole text.
  if (!key.split('-').every((name) => KEY_NAMES.has(name))) throw new PveFault(400, 'Bad Request', { bare: true })

  // A VM that is paused, or whose QEMU hangs on opening a disk, ignores the key.
  if (process.qmpstatus === 'running' && !process.isOpeningDisk) pressKey(process, key, ctx.now)
}

const FIRST_PORT = 5900

/** Returns the user, a ticket and the node's next free display port for a new console. */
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

const getDisplayType = ({ vga }: ConfigKeys): string => parseProperties(String(vga ?? 'std'), 'type').type ?? 'std'

/** Returns the credentials for a VNC connection, and starts a task that waits for the client and serves the screen. */
function openVncConsole(ctx: Context): Json {
  const node = findVmNode(ctx)
  const isSerial = getDisplayType(findGuest({ node }, ctx.vmid).keys).startsWith('serial')
  const access = issueConsoleTicket(ctx)

  // Proxmox VE 9 always generates a password and prepends it to the ticket. If there is no password, the ticket serves
  // as one.
  const password = ctx.flag('generate-password') || isPve9(ctx.sim) ? ctx.sim.random.password(8) : undefined
  const ticket = isPve9(ctx.sim) ? `${password}:${access.ticket}` : access.ticket

  const upid = ctx.task('vncproxy', ctx.vmid, async (task) => {
    // Without `websocket`, no client can connect, so just wait out the timeout.
    const socket = ctx.flag('websocket') ? await waitForClient(task, ticket) : await task.sleep(10)
    if (!socket) throw fail('connection timed out')

    task.signal.addEventListener('abort', () => socket.terminate(), { once: true })
    try {
      const display = isSerial ? openSerialDisplay() : findDisplay(ctx, node, task)
      display.password = password ?? ticket
      await serveVnc(socket, display)
      task.signal.throwIfAborted()
    } finally {
      socket.terminate()
    }
  })

  return { ...access, ticket, upid, cert: ctx.node.certificate.pem, password }
}

function findVmNode(ctx: Context): SimNode {
  const name = ctx.str('node')
  const node = name === 'localhost' ? ctx.node : clusterNodes(ctx.sim, ctx.node).find((member) => member.name === name)
  if (!node) throw fail(`Configuration file 'nodes/${name}/qemu-server/${ctx.vmid}.conf' does not exist`)
  return node
}

/**
 * Creates the display for a VM with a serial display. QEMU has no VNC server then, so Proxmox starts the terminal
 * emulator `vncterm` for each viewer.
 */
const openSerialDisplay = (): VncDisplay => ({
  name: 'VNC Command Terminal',
  password: '',
  viewers: new Set<WebSocket>(),
  pixelFormat: VNCTERM_PIXEL_FORMAT,
  draw: drawSerialTerminal,
  measure: drawSerialTerminal,
})

const displays = new WeakMap<GuestProcess, VncDisplay>()

/** Returns the display that all viewers of this VM share, creating it on first use. Throws if it can't be reached. */
function findDisplay({ sim, vmid }: Context, node: SimNode, task: TaskHandle): VncDisplay {
  function reportFailure(reason: string): PveFault {
    task.log(reason)
    return fail('Failed to run vncproxy.')
  }

  const isReachable = node === task.node || canReach(task.node, node)
  if (!isReachable) throw reportFailure(`ssh: connect to host ${node.ip} port 22: No route to host`)

  const process = node.processes.get(vmid)
  if (!process) throw reportFailure(`VM ${vmid} not running`)

  const qmpFailure = `VM ${vmid} qmp command 'set_password' failed`
  if (process.isOpeningDisk) {
    throw reportFailure(`${qmpFailure} - unable to connect to VM ${vmid} qmp socket - timeout after 51 retries`)
  }
  if (getDisplayType(process.keys) === 'none') throw reportFailure(`${qmpFailure} - Could not set password`)

  const display = displays.get(process) ?? {
    name: `QEMU (${process.keys.name ?? `vm${vmid}`})`,
    password: '',
    viewers: new Set<WebSocket>(),
    pixelFormat: QEMU_PIXEL_FORMAT,
    draw: () => drawScreen({ sim, node }, process),
    measure: () => measureScreen(process),
  }
  displays.set(process, display)
  return display
}

/**
 * Simulates opening a serial terminal, whose task always times out. If the VM has no serial port, both the task and the
 * request fail after a few seconds.
 */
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
