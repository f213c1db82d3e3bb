/**
 * A set-up file of the long tests. It notes what each test file has cost, and whether it has left its process fit for
 * the next one.
 *
 * Long files share processes, see shared-processes.ts. The build in dist/ and the packages stay loaded. Fixtures are
 * evaluated again for each file, so that none of them carries state from one file to the next.
 */
import { existsSync, readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { aroundAll, vi } from 'vitest'

declare module 'vitest' {
  interface TaskMeta {
    /** Of the file's process, and on Linux of those that it has started and ended. */
    cpuSeconds?: number
    /** Why no other file may use the process. Empty if one may. */
    leftovers?: string[]
  }
}

/** Connections end a moment after they were closed. ioredis keeps a timer for 2 s if one is closed twice. */
const settleMs = 2500
const maxMemoryBytes = 1500 * 2 ** 20
const clockTicksPerSecond = 100
const realNow = Date.now

function readCpuSeconds(): number {
  const { user, system } = process.cpuUsage()
  const ownSeconds = (user + system) / 1e6
  if (!existsSync('/proc/self/stat')) return ownSeconds

  // The fields `cutime` and `cstime` of proc(5), counted from the end of the program's name, which may contain spaces.
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)!.split(' ')
  return ownSeconds + (Number(fields[13]) + Number(fields[14])) / clockTicksPerSecond
}

/**
 * Timers, servers, connections and child processes that would keep the process alive, and its environment variables.
 */
const listState = (): string[] => [
  ...process.getActiveResourcesInfo(),
  ...Object.entries(process.env).map(([name, value]) => `${name}=${value}`),
]

function listAdditions(before: readonly string[]): string[] {
  const additions = listState()
  for (const entry of before) {
    if (additions.includes(entry)) additions.splice(additions.indexOf(entry), 1)
  }
  return additions.map((entry) => entry.replace(/=.*/s, ''))
}

async function findLeftovers(before: readonly string[]): Promise<string[]> {
  if (process.memoryUsage.rss() > maxMemoryBytes) return ['memory']
  if (Date.now !== realNow) return ['a replaced Date.now']

  // What the file has left running may fail now that its servers are gone. That ends the process, as the end of the
  // file would have.
  const lateErrors: string[] = []
  const noteError = () => void lateErrors.push('work that failed after the tests')
  process.on('unhandledRejection', noteError).on('uncaughtException', noteError)

  const end = performance.now() + settleMs
  do await sleep(50)
  while (listAdditions(before).length > 0 && performance.now() < end)

  const leftovers = [...listAdditions(before), ...lateErrors]
  if (leftovers.length === 0) process.off('unhandledRejection', noteError).off('uncaughtException', noteError)
  return leftovers
}

vi.resetModules()
// Node opens these pipes on first use. Open them now, so that they don't look like something that a file has left.
void [process.stdin, process.stdout, process.stderr]
const cpuSecondsBefore = readCpuSeconds()
// A timer that is running now is one of vitest's, which ends soon.
const stateBefore = listState().filter((entry) => entry !== 'Timeout')
const listenersBefore = process.listeners('unhandledRejection')

// biome-ignore lint/correctness/noEmptyPattern: vitest reads the names of fixtures from this pattern.
aroundAll(async (runFile, {}, file) => {
  await runFile()

  vi.useRealTimers()
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
  // While a file's listener is there, vitest reports no unhandled rejection.
  for (const listener of process.listeners('unhandledRejection')) {
    if (!listenersBefore.includes(listener)) process.off('unhandledRejection', listener)
  }

  file.meta.leftovers = await findLeftovers(stateBefore)
  file.meta.cpuSeconds = readCpuSeconds() - cpuSecondsBefore
})
