/**
 * A process pool that runs the cases of the proof suite (`npm run proof`) in parallel. If a case crashes or hangs, it
 * is reported as a failure and its process is replaced.
 */
import { type ChildProcess, fork } from 'node:child_process'
import { availableParallelism } from 'node:os'
import type { Tried } from './scenario.ts'

/** One case of a scenario. */
export interface Task {
  scenario: string
  name: string
  /** Whether the case spends nearly all its time waiting. It then gets a process in addition to the pool's. */
  isIdle: boolean
}

/** A case that takes longer than this is considered hung. The slowest, the whole access sweep, needs half an hour. */
const timeoutMs = 60 * 60_000
/** Use two processes per core, because cases spend half their time waiting for timers. */
const processCount = availableParallelism() * 2

/**
 * Runs all cases, and calls `done` with each result. `program` is the script for the child processes, which must run
 * the cases that it receives as messages.
 */
export async function runAll(program: string, tasks: readonly Task[], done: (task: Task, tried: Tried) => void) {
  const drainQueue = async (waiting: Task[]) => {
    let child: ChildProcess | undefined
    let scenario: string | undefined
    for (let task = waiting.shift(); task; task = waiting.shift()) {
      // Use a new process for each scenario, so that one that measures CPU time doesn't pay for earlier garbage.
      if (!child || task.scenario !== scenario) {
        child?.disconnect()
        child = fork(program, ['--case'])
        scenario = task.scenario
      }
      const tried = await runInChild(child, task)
      done(task, 'crashed' in tried ? { points: 1, failures: [`${task.name}: ${tried.crashed}`] } : tried)
      if (!('crashed' in tried)) continue
      child.kill('SIGKILL')
      child = undefined
    }
    child?.disconnect()
  }
  const busy = tasks.filter(({ isIdle }) => !isIdle)
  const idle = tasks.filter(({ isIdle }) => isIdle)
  await Promise.all([
    ...idle.map((task) => drainQueue([task])),
    ...Array.from({ length: processCount }, () => drainQueue(busy)),
  ])
}

/** Sends a case to a child process, and resolves with its result or the reason why there is none. */
async function runInChild(child: ChildProcess, task: Task): Promise<Tried | { crashed: string }> {
  return new Promise((resolve) => {
    const settle = (tried: Tried | { crashed: string }) => {
      clearTimeout(timer)
      child.removeAllListeners()
      resolve(tried)
    }
    const timer = setTimeout(() => settle({ crashed: `no end within ${timeoutMs / 60_000} minutes` }), timeoutMs)
    child.once('message', (tried) => settle(tried as Tried))
    child.once('exit', (code, signal) => settle({ crashed: `its process ended with ${code ?? signal}` }))
    child.send(task)
  })
}
