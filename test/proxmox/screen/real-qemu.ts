/**
 * Runs a real, emulated QEMU machine with a VNC server on loopback and no network device, to test screenshots against.
 *
 * The machine boots a tiny program that shows `>` and echoes each key. The program also copies each character to QEMU's
 * debug port after drawing it, so a test knows when the screen has stopped changing, however busy the host is.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { createInterface } from 'node:readline'
import type { Screen } from '../../../src/proxmox/port.ts'
import { until } from '../../until.ts'

/** The boot sector's program: x86 real-mode machine code that uses BIOS calls. */
const program = [
  'b80300cd10', // Switch to text mode, which clears the screen.
  'b401b90020cd10', // Hide the cursor, which would blink.
  'b03e', // The first character is `>`.
  'b40ebb0c0050cd1058', // Echo: draw the character.
  'e6e9', // Copy it to the debug port.
  'b400cd16', // Wait for a key.
  '3c6775ed', // Unless it is `g`, go to Echo.
  'b81300cd10', // Switch to graphics with 256 colours.
  '6800a00731ffb900fa89f8aae2fb', // Fill the video memory with all of them.
  'b067ebd6', // Go to Echo with `g`.
]
const bootSignature = '55aa'
const bootSector = Buffer.from(program.join('').padEnd(2 * 510, '0') + bootSignature, 'hex')

export class RealQemu {
  readonly #folder: string
  readonly #process: ChildProcessWithoutNullStreams
  readonly #closed: Promise<unknown>
  readonly #replies: AsyncIterator<string>
  #errorOutput = ''

  private constructor(path: string, folder: string) {
    const machine = '-nodefaults -nic none -accel tcg -m 32 -vga std -display none -qmp stdio'.split(' ')
    const files = ['-drive', 'file=disk,format=raw', '-debugcon', 'file:echo']
    // QEMU takes the first free port of this range of displays.
    const vnc = ['-vnc', '127.0.0.1:100,to=2000,password=on']

    this.#folder = folder
    this.#process = spawn(path, [...machine, ...files, ...vnc], { cwd: folder })
    this.#closed = once(this.#process, 'close')
    this.#process.stderr.on('data', (text) => (this.#errorOutput += text))
    this.#replies = createInterface({ input: this.#process.stdout })[Symbol.asyncIterator]()
  }

  static async start(password: string): Promise<RealQemu> {
    const { findProgram } = await import(resolve('src/tooling/programs.mjs'))
    const path: string | undefined = findProgram(['qemu-system-x86_64'])
    if (path === undefined) throw new Error('This machine lacks qemu-system-x86_64: "npm run test:long" installs it.')

    const folder = await mkdtemp(join(tmpdir(), 'quorum-qemu-'))
    await writeFile(join(folder, 'disk'), Buffer.concat([bootSector], 1024 * 1024))
    const qemu = new RealQemu(path, folder)
    try {
      await qemu.#execute('qmp_capabilities')
      await qemu.#execute('set_password', { protocol: 'vnc', password })
      await qemu.waitForEcho('>')
    } catch (error) {
      await qemu.close()
      throw error
    }
    return qemu
  }

  /** Returns the VNC server's port and the source ports of its connected viewers. */
  async readVncPorts(): Promise<{ server: number; viewers: number[] }> {
    const { service, clients } = await this.#execute<{ service: string; clients: { service: string }[] }>('query-vnc')
    return { server: Number(service), viewers: clients.map((client) => Number(client.service)) }
  }

  /**
   * Runs a command in QEMU's monitor, which is how Proxmox sends keys. Returns the output, usually empty on success.
   */
  runInMonitor(line: string): Promise<string> {
    return this.#execute('human-monitor-command', { 'command-line': line })
  }

  async waitForEcho(character: string): Promise<void> {
    const hasEchoed = async () => (await readFile(join(this.#folder, 'echo'), 'latin1')).endsWith(character)
    await until(hasEchoed, `the VM to show ${character}`)
  }

  /** Switches to a 32-bit video mode by writing the graphics card's registers, without clearing the video memory. */
  async setResolution(width: number, height: number): Promise<void> {
    const registers = { width: 1, height: 2, depth: 3, enable: 4 }
    const enableWithoutClearing = 0x81
    const writes = [
      [registers.enable, 0],
      [registers.width, width],
      [registers.height, height],
      [registers.depth, 32],
      [registers.enable, enableWithoutClearing],
    ]
    for (const [register, value] of writes) {
      // Select the register through I/O port 0x1ce, and write its value through 0x1cf.
      await this.runInMonitor(`o /h 0x1ce ${register}`)
      await this.runInMonitor(`o /h 0x1cf ${value}`)
    }
  }

  /** Returns QEMU's own screenshot, parsed from a PPM file. */
  async dumpScreen(): Promise<Screen> {
    await this.#execute('screendump', { filename: 'screen.ppm' })
    const file = await readFile(join(this.#folder, 'screen.ppm'))
    const [header = '', width, height] = /^P6\n(\d+) (\d+)\n255\n/.exec(file.toString('latin1', 0, 32)) ?? []
    return { width: Number(width), height: Number(height), pixels: file.subarray(header.length) }
  }

  async close(): Promise<void> {
    this.#process.kill('SIGKILL')
    await this.#closed
    await rm(this.#folder, { recursive: true })
  }

  /** Sends a command over QMP, QEMU's control protocol, and returns its result. Skips QEMU's greeting and events. */
  async #execute<T>(command: string, args: object = {}): Promise<T> {
    this.#process.stdin.write(`${JSON.stringify({ execute: command, arguments: args })}\n`)
    for (;;) {
      const { done, value } = await this.#replies.next()
      if (done) throw new Error(`QEMU has ended: ${this.#errorOutput}`)

      const reply = JSON.parse(value)
      if (reply.error) throw new Error(`${command}: ${reply.error.desc}`)
      if ('return' in reply) return reply.return
    }
  }
}
