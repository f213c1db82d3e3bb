/**
 * Runs the `quorum` command from the output of `npm pack`, so that the acceptance test exercises what users install.
 * The dependencies are symlinked from this checkout, so no registry is needed.
 *
 * Each process gets a minimal environment, because the user's variables may point to their own Redis, data folder or
 * chats.
 */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { StepFailure, waitFor } from './verdict.ts'

const run = promisify(execFile)

/** How to run `quorum`: the path of its script, the working directory and the environment variables. */
export interface Shell {
  cli: string
  cwd: string
  variables: Record<string, string>
}

/** Packs the checkout in the working directory and extracts it into `folder`. Returns the path of `quorum`. */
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

/** Runs a `quorum` command to completion, with `input` on stdin, and returns its trimmed output. */
export async function runQuorum(shell: Shell, args: string[], input = ''): Promise<string> {
  const running = run(process.execPath, [shell.cli, ...args], toOptions(shell))
  running.child.stdin?.on('error', () => {}).end(input)
  const { stdout } = await running.catch((error) => {
    throw new StepFailure(`quorum ${args[0]} failed.`, error.stderr)
  })
  return stdout.trim()
}

const stopTimeoutMs = 60_000

/**
 * Starts a long-running `quorum` command and waits until its output matches `ready`. The process is detached so that
 * Ctrl-C doesn't reach it, because an interrupted drill must still restore its node.
 * @param onMessage receives the Proxmox responses that `preload.ts` forwards from the process
 */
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
