/**
 * Simulates running programs and accessing files inside a VM through the QEMU guest agent.
 *
 * As with the real agent, `exec` only returns a process ID, and the client polls `exec-status` for the result. Nothing
 * is really executed: we imitate `cat`, `uname` and a small part of `sh`. Files are kept in memory and are lost when
 * the VM's process ends.
 */
import { fail, PveFault } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import type { GuestProcess } from '../../model/guests.ts'
import type { Context } from '../../requests/router.ts'

interface ProgramResult {
  stdout?: string
  stderr?: string
  exitCode: number
}

interface GuestSystem {
  files: Map<string, string>
  /** The results that haven't been fetched yet, by process ID. `endsAt` is in simulated seconds. */
  programs: Map<number, ProgramResult & { endsAt: number }>
  lastPid: number
}

const systems = new WeakMap<GuestProcess, GuestSystem>()

function getSystem(process: GuestProcess): GuestSystem {
  const system = systems.get(process) ?? { files: new Map(), programs: new Map(), lastPid: 133 }
  systems.set(process, system)
  return system
}

const PROGRAMS: Record<string, (args: string[], input: string, hostname: string) => ProgramResult> = {
  cat: (_args, input) => ({ stdout: input, exitCode: 0 }),
  uname: (_args, _input, hostname) => ({
    stdout: `Linux ${hostname} 6.12.48+deb13-amd64 x86_64 GNU/Linux\n`,
    exitCode: 0,
  }),
  sh: ([, script = '']) => runScript(script),
}

/** Interprets a shell script of commands separated by `;`. Supports `echo TEXT`, `echo TEXT >&2` and `exit N`. */
function runScript(script: string): ProgramResult {
  const result: ProgramResult = { exitCode: 0 }
  for (const command of script.split(';')) {
    const [, text, redirection] = /^\s*echo (.*?)( *>&2)?\s*$/.exec(command) ?? []
    if (text !== undefined) {
      const stream = redirection ? 'stderr' : 'stdout'
      result[stream] = `${result[stream] ?? ''}${text}\n`
    }
    result.exitCode = Number(/^\s*exit (\d+)/.exec(command)?.[1] ?? 0)
  }
  return result
}

/** Starts a program and returns its process ID. If the program doesn't exist, the agent drops the connection. */
export async function exec(ctx: Context, process: GuestProcess): Promise<Json> {
  const [path = '', ...args] = [ctx.params.command ?? ''].flat().map(String)
  // Reduce both `/bin/busybox cat` and `/bin/cat` to the program name `cat`.
  const words = path.endsWith('/busybox') ? args : [path.replace(/^.*\//, ''), ...args]
  const program = PROGRAMS[words[0] ?? '']

  const system = getSystem(process)
  system.lastPid += 2
  if (!program) {
    await ctx.sim.clock.pause(5)
    throw new PveFault(596, 'Broken pipe', { bare: true })
  }

  const input = ctx.optStr('input-data')
  const result = program(words.slice(1), input ?? '', String(process.keys.name ?? 'localhost'))
  // A program that is given input takes a moment. All others finish immediately.
  system.programs.set(system.lastPid, { ...result, endsAt: ctx.now + (input === undefined ? 0 : 0.2) })
  return { pid: system.lastPid }
}

/** Returns whether a program has exited and, if so, its result. The result can only be fetched once. */
export function execStatus(ctx: Context, process: GuestProcess): Json {
  const { programs } = getSystem(process)
  const pid = Number(ctx.params.pid)
  const program = programs.get(pid)
  if (!program) throw fail(`Agent error: Invalid parameter 'pid'`)
  const { stdout, stderr, exitCode, endsAt } = program
  if (ctx.now < endsAt) return { exited: 0 }
  programs.delete(pid)

  const status: Record<string, Json> = { exited: 1, exitcode: exitCode }
  if (stdout !== undefined) {
    status['out-data'] = stdout
    status['out-truncated'] = 0
  }
  if (stderr !== undefined) {
    status['err-data'] = stderr
    status['err-truncated'] = 0
  }
  return status
}

export function readFile(ctx: Context, process: GuestProcess): Json {
  const path = ctx.str('file')
  const content = getSystem(process).files.get(path)
  if (content === undefined) {
    throw fail(`Agent error: failed to open file '${path}' (mode: 'r'): No such file or directory`)
  }
  return { content, 'bytes-read': Buffer.byteLength(content) }
}

export function writeFile(ctx: Context, process: GuestProcess) {
  getSystem(process).files.set(ctx.str('file'), ctx.str('content'))
}
