/**
 * Takes screenshots of a VM and sends key presses to it. Both require the `VM.Console` privilege.
 *
 * Proxmox has no screenshot call, so we connect the way the web interface's console does. `vncproxy` starts a task and
 * returns a port, a ticket and a password. We then open a WebSocket to `vncwebsocket`, which carries the VNC protocol
 * that `rfb.ts` parses. There is a recorded session in `test/recordings/power/screen.jsonl.gz`.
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

/**
 * The default timeout. We have seen a slow node take 4 s to send the first byte, and 7 s to close a hung VM's console.
 */
const screenTimeoutMs = 12_000

export const screenWrites = (client: Client) => ({
  /**
   * Takes a screenshot. This creates a `vncproxy` task and replaces the VM's VNC password, so one of two concurrent
   * calls for the same VM may fail with `password-refused`. Fails with `closed` if the VM is stopped or has no display.
   * @throws ScreenError, or any of the usual client errors except `OutcomeUnknown`
   */
  guestScreen: (guest: GuestRef, options?: CallOptions): Promise<Screen> => takePicture(client, guest, options),
  /** Presses a key combination in QEMU's notation, such as `ctrl-alt-delete`. A paused VM silently drops it. */
  sendKey: (guest: GuestRef, key: string, options?: CallOptions): Promise<void> =>
    send(guestAt(client.api(options), guest).sendkey.$put({ key })),
})

async function takePicture(client: Client, guest: GuestRef, options: CallOptions = {}): Promise<Screen> {
  // Unless the caller has set a fixed timeout, extend the deadline if the node has been responding slowly.
  const stretch = options.timeoutMs === undefined ? client.pace.stretch('attempt', guest.node) : undefined
  const deadline = startDeadline(options.timeoutMs ?? screenTimeoutMs, options.signal, stretch)
  // Aborted at the end, whatever the outcome, to destroy the WebSocket's connection.
  const connection = new AbortController()

  try {
    return await deadline.race(readConsole(client, guest, { ...options, signal: connection.signal }))
  } catch (error) {
    if (deadline.isCancelled) throw deadline.signal.reason
    if (deadline.signal.aborted) throw new ScreenError('timeout')
    // An unknown outcome is harmless here, because a console that nobody connects to closes automatically.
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
  // Proxmox VE 7 only returns a password if `generate-password` is set.
  const params = { websocket: true, 'generate-password': true }
  const call = guestAt(api({ prefer: guest.node, ...options }), guest).vncproxy.$post(params)
  const { port, ticket, password } = await read(VncProxyReply, call)

  // Connect to the node that responded. The port is only open there, and that node reaches others over SSH.
  const { endpoint } = await call
  const path = `/nodes/${encodeURIComponent(guest.node)}/${guest.kind}/${guest.vmid}/vncwebsocket`
  const query = new URLSearchParams({ port, vncticket: ticket })
  return receiveScreen(await openSocket(endpoint, `${path}?${query}`, options.signal), password)
}

/** Feeds the socket's messages to the VNC parser, and closes the socket once the image is complete or invalid. */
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
    // Don't pass on the events' details, because they can contain the URL with the ticket.
    socket.addEventListener('close', () => reject(new ScreenError('closed', { hasNoSocket })))
    socket.addEventListener('error', () => reject(new ScreenError('closed', { hasNoSocket })))
  })
}
