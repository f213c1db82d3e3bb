import { type ChildProcess, fork } from 'node:child_process'
import { availableParallelism } from 'node:os'
import type { Tried } from './scenario.ts'

/** One case of a scenario. */
export interface Task {
  scenario: string
  name: string
  isIdle: boolean
}

/** A case that takes longer hangs. */
const timeoutMs = 20 * 60_000
/** Cases wait for timers half of their time. */
const processes = availableParallelism() * 2

/** Runs the cases in several processes. `program` is started for each: it runs the cases that it gets as messages. */
export async function runAll(program: string, tasks: readonly Task[], done: (task: Task, tried: Tried) => void) {
  const serve = async (waiting: Task[]) => {
    let child: ChildProcess | undefined
    let scenario: string | undefined
    for (let task = waiting.shift(); task; task = waiting.shift()) {
      // A scenario that measures processor time must not pay for the garbage of earlier ones.
      if (!child || task.scenario !== scenario) {
        child?.disconnect()
        child = fork(program, ['--case'])
        scenario = task.scenario
      }
      const tried = await ask(child, task)
      done(task, 'crashed' in tried ? { points: 1, failures: [`${task.name}: ${tried.crashed}`] } : tried)
      if (!('crashed' in tried)) continue
      child.kill('SIGKILL')
      child = undefined
    }
    child?.disconnect()
  }
  const busy = tasks.filter(({ isIdle }) => !isIdle)
  const idle = tasks.filter(({ isIdle }) => isIdle)
  await Promise.all([...idle.map((task) => serve([task])), ...Array.from({ length: processes }, () => serve(busy))])
}

async function ask(child: ChildProcess, task: Task): Promise<Tried | { crashed: string }> {
  return new Promise((resolve) => {
    const answer = (tried: Tried | { crashed: string }) => {
      clearTimeout(timer)
      child.removeAllListeners()
      resolve(tried)
    }
    const timer = setTimeout(() => answer({ crashed: `no end within ${timeoutMs / 60_000} minutes` }), timeoutMs)
    child.once('message', (tried) => answer(tried as Tried))
    child.once('exit', (code, signal) => answer({ crashed: `its process ended with ${code ?? signal}` }))
    child.send(task)
  })
}
