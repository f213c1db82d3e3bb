/**
 * Opens a terminal on a node the way the web interface does, for work that has no API call, such as installing updates.
 *
 * The `termproxy` call returns a port and a ticket. We then open a WebSocket to `vncwebsocket` on the same endpoint,
 * send `user:ticket` and receive `OK`. From then on, the socket carries the program's input and output. There is a
 * recorded session in `test/recordings/operations/term.jsonl.gz`.
 */
import { stripVTControlCharacters } from 'node:util'
import type { WebSocket } from 'undici'
import { z } from 'zod'
import { Text } from '../replies/parse.ts'
import { type Client, parseWritten } from './api.ts'

/** The program to run in the terminal. Proxmox ignores this for every user except `root@pam`. */
export interface TerminalProgram {
  command: 'upgrade' | 'ceph_install' | 'login'
  /** The arguments for `pveceph install`. */
  options?: readonly string[]
}

const TermproxyReply = z.object({ user: z.string(), ticket: z.string(), port: Text })

/** How long Proxmox waits for us to connect. */
const connectTimeoutMs = 10_000
/** How often we ping. Proxmox closes a terminal after five minutes without input. */
const pingIntervalMs = 30_000
const maxOutputLength = 64 * 1024

/**
 * Opens a terminal, whose program starts once the WebSocket connects. If the connection fails, the returned terminal
 * closes without any output.
 */
export async function openTerminal(
  client: Pick<Client, 'api' | 'openSocket'>,
  node: string,
  program: TerminalProgram,
): Promise<Terminal> {
  const params = { cmd: program.command, 'cmd-opts': program.options?.join('\0') }
  const call = client.api({ prefer: node }).nodes.$(node).termproxy.$post(params)
  const { user, ticket, port } = await parseWritten(TermproxyReply, call)

  // Connect to the node that responded. The port is only open there, and that node reaches others over SSH.
  const { endpoint } = await call
  const query = new URLSearchParams({ port, vncticket: ticket })
  const socket = await client.openSocket(endpoint, `/nodes/${encodeURIComponent(node)}/vncwebsocket?${query}`)
  return new Terminal(socket, `${user}:${ticket}\n`)
}

/**
 * An open terminal session. We send three kinds of frames: `0:LENGTH:TEXT` for input, `1:COLUMNS:ROWS:` to set the
 * size, and `2` as a ping. Connection errors just close the terminal and aren't reported, because they can contain the
 * URL with the ticket.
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

  /** Whether the terminal closed before its WebSocket opened, in which case the program never started. */
  get hasNoSocket(): boolean {
    return this.#state === 'closed' && !this.#hasOpened
  }

  /** The last 64 KiB of output as plain text, without colours or progress text that was overwritten using `\r`. */
  get output(): string {
    const lines = stripVTControlCharacters(this.#rawOutput).split('\n')
    return lines.map((line) => line.split('\r').findLast((part) => part !== '') ?? '').join('\n')
  }

  /** Waits for new output. Returns immediately if some has arrived since the previous call. */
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

  /**
   * Closes the terminal. Always call this, since Proxmox leaves the connection and a root shell open after the program
   * exits.
   */
  close(): void {
    if (this.#state === 'closed') return

    this.#state = 'closed'
    clearTimeout(this.#connectTimer)
    clearInterval(this.#pingTimer)
    this.#socket.close()
    this.#wakeReader()
  }

  /** Handles a message. The first one is the `OK` that confirms our login. */
  #receive(bytes: Buffer): void {
    let text = this.#decoder.decode(bytes, { stream: true })
    if (this.#state === 'connecting') {
      this.#state = 'open'
      clearTimeout(this.#connectTimer)
      // Set a wide screen so that programs don't wrap their lines.
      this.#socket.send('1:200:50:')
      text = text.replace(/^OK/, '')
    }

    this.#rawOutput = (this.#rawOutput + text).slice(-maxOutputLength)
    this.#hasUnreadOutput = true
    this.#wakeReader()
  }
}
