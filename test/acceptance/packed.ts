/**
 * Runs the `quorum` command of the packed file, as users get it. Its dependencies are linked from this clone, so that no
 * registry is asked. Each process gets a bare environment: the shell's may name the user's own Redis, data folder or chats.
 */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { StepFailure, waitFor } from './verdict.ts'

const run = promisify(execFile)

/** Where a `quorum` runs. */
export interface Shell {
  cli: string
  cwd: string
  variables: Record<string, string>
}

/** Packs the clone, which is the working folder, and unpacks it in `folder`. Returns the path of the command. */
export async function unpackQuorum(folder: string): Promise<string> {
  const { stdout } = await run('npm', [
    'pack',
    '--silent',
    '--offline',
    '--ignore-scripts',
    '--pack-destination',
    folder,
  ])
  await run('tar', ['-xzf', stdout.trim()], { cwd: folder })

  const unpacked = join(folder, 'package')
  const { bin, dependencies } = JSON.parse(readFileSync(join(unpacked, 'package.json'), 'utf8'))
  for (const name of Object.keys(dependencies)) {
    const link = join(unpacked, 'node_modules', name)
    mkdirSync(dirname(link), { recursive: true })
    if (!existsSync(link)) symlinkSync(join(process.cwd(), 'node_modules', name), link)
  }
  return join(unpacked, bin.quorum)
}

const toOptions = ({ cwd, variables }: Shell) => ({ cwd, env: { PATH: process.env.PATH, LANG: 'C', ...variables } })

/** Runs a short command, and returns its output. */
export async function runQuorum(shell: Shell, args: string[], input = ''): Promise<string> {
  const running = run(process.execPath, [shell.cli, ...args], toOptions(shell))
  running.child.stdin?.on('error', () => {}).end(input)
  const { stdout } = await running.catch((error) => {
    throw new StepFailure(`quorum ${args[0]} failed.`, error.stderr)
  })
  return stdout.trim()
}

const stopTimeoutMs = 60_000

/** Starts a command that keeps running, and waits until it prints `ready`. Ctrl-C does not reach it, because a drill must still restore its node. */
export async function startQuorumProcess(shell: Shell, args: string[], ready: RegExp, onMessage = (_: unknown) => {}) {
  const preload = pathToFileURL('dist/test/acceptance/preload.js')
  const child = spawn(process.execPath, [`--import=${preload}`, shell.cli, ...args], {
    ...toOptions(shell),
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
  })
  const exited = once(child, 'exit')
  const output: Buffer[] = []
  const readLog = () => Buffer.concat(output).toString()
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk) => output.push(chunk))
  child.on('message', onMessage)

  async function stop(): Promise<void> {
    child.kill()
    const timer = setTimeout(() => child.kill('SIGKILL'), stopTimeoutMs)
    await exited
    clearTimeout(timer)
  }

  async function findReadyLine() {
    if (child.exitCode !== null || child.signalCode)
      throw new StepFailure(`quorum ${args[0]} ended at its start.`, readLog())
    return ready.exec(readLog())?.[0]
  }

  return { readyLine: await waitFor(`quorum ${args[0]}`, findReadyLine, { intervalMs: 100 }), readLog, stop }
}
