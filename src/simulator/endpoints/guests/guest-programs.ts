/** Files and programs in a running VM, as the guest agent shows them. A VM knows `cat`, `uname` and a little of `sh`. */
import { fail, PveFault } from '../../fault.ts'
import type { GuestProcess } from '../../model/guests.ts'
import type { Context, Json } from '../../router.ts'

interface ProgramEnd {
  out?: string
  err?: string
  code: number
}

interface GuestSystem {
  files: Map<string, string>
  programs: Map<number, ProgramEnd & { endsAt: number }>
  lastPid: number
}

const systems = new WeakMap<GuestProcess, GuestSystem>()

function systemOf(process: GuestProcess): GuestSystem {
  const system = systems.get(process) ?? { files: new Map(), programs: new Map(), lastPid: 133 }
  systems.set(process, system)
  return system
}

const PROGRAMS: Record<string, (args: string[], input: string, hostname: string) => ProgramEnd> = {
  cat: (_, out) => ({ out, code: 0 }),
  uname: (_, __, hostname) => ({ out: `Linux ${hostname} 6.12.48+deb13-amd64 x86_64 GNU/Linux\n`, code: 0 }),
  sh: ([, script = '']) => runScript(script),
}

/** Knows `echo TEXT`, `echo TEXT >&2` and `exit N`. */
function runScript(script: string): ProgramEnd {
  const end: ProgramEnd = { code: 0 }
  for (const command of script.split(';')) {
    const [, text, isError] = /^\s*echo (.*?)( *>&2)?\s*$/.exec(command) ?? []
    if (text !== undefined && isError) end.err = `${end.err ?? ''}${text}\n`
    else if (text !== undefined) end.out = `${end.out ?? ''}${text}\n`
    end.code = Number(/^\s*exit (\d+)/.exec(command)?.[1] ?? 0)
  }
  return end
}

/** The agent ends the connection if there is no such program. */
export async function exec(ctx: Context, process: GuestProcess): Promise<Json> {
  const [path = '', ...args] = [ctx.params.command ?? ''].flat().map(String)
  const words = path.endsWith('/busybox') ? args : [path.replace(/^.*\//, ''), ...args]
  const program = PROGRAMS[words[0] ?? '']
  const system = systemOf(process)
  system.lastPid += 2
  if (!program) {
    await ctx.sim.clock.pause(5)
    throw new PveFault(596, 'Broken pipe', { bare: true })
  }
  const input = ctx.optStr('input-data')
  const end = program(words.slice(1), input ?? '', String(process.keys.name ?? 'localhost'))
  // Only programs that read their input need a moment.
  system.programs.set(system.lastPid, { ...end, endsAt: ctx.now + (input === undefined ? 0 : 0.2) })
  return { pid: system.lastPid }
}

/** The end of a program can be read once. */
export function execStatus(ctx: Context, process: GuestProcess): Json {
  const { programs } = systemOf(process)
  const pid = Number(ctx.params.pid)
  const program = programs.get(pid)
  if (!program) throw fail(`Agent error: Invalid parameter 'pid'`)
  const { out, err, code, endsAt } = program
  if (ctx.now < endsAt) return { exited: 0 }
  programs.delete(pid)
  return {
    ...{ exited: 1, exitcode: code },
    ...(out !== undefined && { 'out-data': out, 'out-truncated': 0 }),
    ...(err !== undefined && { 'err-data': err, 'err-truncated': 0 }),
  }
}

export function readFile(ctx: Context, process: GuestProcess): Json {
  const path = ctx.str('file')
  const content = systemOf(process).files.get(path)
  if (content === undefined) {
    throw fail(`Agent error: failed to open file '${path}' (mode: 'r'): No such file or directory`)
  }
  return { content, 'bytes-read': Buffer.byteLength(content) }
}

export const writeFile = (ctx: Context, process: GuestProcess) =>
  void systemOf(process).files.set(ctx.str('file'), ctx.str('content'))
