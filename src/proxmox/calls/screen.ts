/**
 * The screen and the keyboard of a VM. Both need the privilege VM.Console.
 *
 * Proxmox has no call for a picture, so this takes the way of the web interface's console. `vncproxy` starts a task and
 * returns a port, a ticket and a password. A WebSocket to `vncwebsocket` then carries VNC, which rfb.ts reads. Recorded
 * in test/recordings/power/screen.jsonl.gz.
 */
import type { WebSocket } from 'undici'
import { OutcomeUnknown } from '../errors/errors.ts'
import { ScreenError } from '../errors/screen-error.ts'
import type { CallOptions } from '../http/call-options.ts'
import { startDeadline } from '../http/deadline.ts'
import type { GuestRef } from '../replies/resources.ts'
import { type Screen, VncProxyReply } from '../replies/screen.ts'
import { type Client, guestAt, send } from './api.ts'
import { RfbReader } from './rfb.ts'

/** A slow node took 4 s for the first byte, and 7 s to close the console of a VM that hangs. */
const screenTimeoutMs = 12_000

export const screenWrites = (client: Client) => ({
  /**
   * One picture. It leaves a task `vncproxy` and replaces the VM's VNC password, so of two calls at once for the same VM,
   * one can fail with `password-refused`. A VM that is stopped or has no display fails with `closed`.
   * @throws ScreenError, or what other calls throw except `OutcomeUnknown`
   */
  guestScreen: (guest: GuestRef, options?: CallOptions): Promise<Screen> => takePicture(client, guest, options),
  /** Presses one combination in QEMU's names, such as `ctrl-alt-delete`. A paused VM loses it without an error. */
  sendKey: (guest: GuestRef, key: string, options?: CallOptions): Promise<void> =>
    send(guestAt(client.api(options), guest).sendkey.$put({ key })),
})

async function takePicture(client: Client, guest: GuestRef, options: CallOptions = {}): Promise<Screen> {
  const stretch = options.timeoutMs === undefined ? client.pace.stretch('attempt', guest.node) : undefined
  const deadline = startDeadline(options.timeoutMs ?? screenTimeoutMs, options.signal, stretch)
  const connection = new AbortController()

  try {
    return await deadline.race(readConsole(client, guest, { ...options, signal: connection.signal }))
  } catch (error) {
    if (deadline.isCancelled) throw deadline.signal.reason
    if (deadline.signal.aborted) throw new ScreenError('timeout')
    // A console that nobody connects to ends by itself, so a lost answer leaves nothing to look for.
    throw error instanceof OutcomeUnknown ? new ScreenError('closed') : error
  } finally {
    deadline.end()
    connection.abort()
  }
}

async function readConsole(
  { api, read, openSocket }: Client,
  guest: GuestRef,
  options: CallOptions & { signal: AbortSignal },
): Promise<Screen> {
  // Proxmox VE 7 returns a password only with `generate-password`.
  const params = { websocket: true, 'generate-password': true }
  const call = guestAt(api({ prefer: guest.node, ...options }), guest).vncproxy.$post(params)
  const { port, ticket, password } = await read(VncProxyReply, call)

  // The port is open only on the node that has answered, which reaches other nodes by ssh.
  const { endpoint } = await call
  const path = `/nodes/${encodeURIComponent(guest.node)}/${guest.kind}/${guest.vmid}/vncwebsocket`
  const query = new URLSearchParams({ port, vncticket: ticket })
  return receiveScreen(await openSocket(endpoint, `${path}?${query}`, options.signal), password)
}

function receiveScreen(socket: WebSocket, password: string): Promise<Screen> {
  const reader = new RfbReader(password, (bytes) => socket.send(bytes))

  return new Promise((resolve, reject) => {
    function receive({ data }: { data: ArrayBuffer }): void {
      try {
        const screen = reader.push(Buffer.from(data))
        if (!screen) return
        resolve(screen)
      } catch (error) {
        reject(error)
      }
      socket.removeEventListener('message', receive)
      socket.close()
    }

    let hasNoSocket = true
    socket.addEventListener('open', () => {
      hasNoSocket = false
    })

    socket.binaryType = 'arraybuffer'
    socket.addEventListener('message', receive)
    // The events are not passed on, because they can contain the address with the ticket.
    socket.addEventListener('close', () => reject(new ScreenError('closed', { hasNoSocket })))
    socket.addEventListener('error', () => reject(new ScreenError('closed', { hasNoSocket })))
  })
}
