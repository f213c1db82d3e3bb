/**
 * Opens a terminal on a node as the web interface does, for work that has no API call, such as installing updates.
 *
 * `termproxy` returns a port and a ticket. A WebSocket to `vncwebsocket` on the same endpoint then sends `user:ticket`,
 * gets `OK`, and from there on carries the program's input and output. The protocol is recorded in
 * test/recordings/operations/term.jsonl.gz.
 */
import { stripVTControlCharacters } from 'node:util'
import type { WebSocket } from 'undici'
import { z } from 'zod'
import { Text } from '../replies/parse.ts'
import { type Client, parseWritten } from './api.ts'

/** What the terminal runs. Proxmox ignores this for everybody but root@pam. */
export interface TerminalProgram {
  command: 'upgrade' | 'ceph_install' | 'login'
  /** The arguments of `pveceph install`. */
  options?: readonly string[]
}

const TermproxyReply = z.object({ user: z.string(), ticket: z.string(), port: Text })

/** Proxmox waits this long for the connection. */
const connectTimeoutMs = 10_000
/** Proxmox closes a terminal after five minutes without input. */
const pingIntervalMs = 30_000
const maxOutputLength = 64 * 1024

/** The program starts when the connection is made. If that fails, the terminal is closed and has no output. */
export async function openTerminal(
  client: Pick<Client, 'api' | 'openSocket'>,
  node: string,
  program: TerminalProgram,
): Promise<Terminal> {
  const params = { cmd: program.command, 'cmd-opts': program.options?.join('\0') }
  const call = client.api({ prefer: node }).nodes.$(node).termproxy.$post(params)
  const { user, ticket, port } = await parseWritten(TermproxyReply, call)

  // The port is open only on the node that has answered, which reaches other nodes by ssh.
  const { endpoint } = await call
  const query = new URLSearchParams({ port, vncticket: ticket })
  const socket = await client.openSocket(endpoint, `/nodes/${encodeURIComponent(node)}/vncwebsocket?${query}`)
  return new Terminal(socket, `${user}:${ticket}\n`)
}

/**
 * An open terminal. It sends the frames `0:LENGTH:TEXT` for input, `1:COLUMNS:ROWS:` for its size, and `2` as a ping. It reports no
 * errors of the connection, because they can contain the address with the ticket.
 */
export class Terminal {
  readonly #socket: WebSocket
  readonly #decoder = new TextDecoder()
  readonly #connectTimer = setTimeout(() => this.close(), connectTimeoutMs)
  readonly #pingTimer = setInterval(() => this.#socket.send('2'), pingIntervalMs)
  #state: 'connecting' | 'open' | 'closed' = 'connecting'
  #hasOpened = false
  #rawOutput = ''
  #hasUnreadOutput = false
  #wakeReader = (): void => {}

  constructor(socket: WebSocket, loginLine: string) {
    this.#socket = socket

    socket.binaryType = 'arraybuffer'
    socket.addEventListener('open', () => {
      this.#hasOpened = true
      socket.send(loginLine)
    })
    socket.addEventListener('message', ({ data }) => this.#receive(Buffer.from(data)))
    socket.addEventListener('close', () => this.close())
    socket.addEventListener('error', () => this.close())
  }

  /** Its WebSocket never opened, so its program has not started. */
  get hasNoSocket(): boolean {
    return this.#state === 'closed' && !this.#hasOpened
  }

  /** The last 64 KiB as a screen shows them: without colours, and without progress text that was overwritten. */
  get output(): string {
    const lines = stripVTControlCharacters(this.#rawOutput).split('\n')
    return lines.map((line) => line.split('\r').findLast((part) => part !== '') ?? '').join('\n')
  }

  /** Waits for output that has arrived since the last call. */
  async waitForOutput(timeoutMs: number): Promise<'output' | 'timeout' | 'closed'> {
    if (!this.#hasUnreadOutput && this.#state !== 'closed') {
      const timer = setTimeout(() => this.#wakeReader(), timeoutMs)
      await new Promise<void>((resolve) => {
        this.#wakeReader = resolve
      })
      clearTimeout(timer)
    }

    if (!this.#hasUnreadOutput) return this.#state === 'closed' ? 'closed' : 'timeout'
    this.#hasUnreadOutput = false
    return 'output'
  }

  clear(): void {
    this.#rawOutput = ''
  }

  typeLine(line: string): void {
    if (this.#state === 'open') this.#socket.send(`0:${Buffer.byteLength(line) + 1}:${line}\n`)
  }

  /** Proxmox leaves the connection and a root shell open after the program has ended, so every terminal must be closed. */
  close(): void {
    if (this.#state === 'closed') return

    this.#state = 'closed'
    clearTimeout(this.#connectTimer)
    clearInterval(this.#pingTimer)
    this.#socket.close()
    this.#wakeReader()
  }

  #receive(bytes: Buffer): void {
    let text = this.#decoder.decode(bytes, { stream: true })
    if (this.#state === 'connecting') {
      this.#state = 'open'
      clearTimeout(this.#connectTimer)
      // A wide screen keeps programs from wrapping their lines.
      this.#socket.send('1:200:50:')
      text = text.replace(/^OK/, '')
    }

    this.#rawOutput = (this.#rawOutput + text).slice(-maxOutputLength)
    this.#hasUnreadOutput = true
    this.#wakeReader()
  }
}
