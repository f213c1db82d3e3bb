/**
 * Finds the parameters that the simulator accepts but ignores. The schema allows every parameter that Proxmox has,
 * while a handler only implements those that Quorum has needed so far. Without a report, a new command would get a 200
 * for a setting that was never stored.
 */
import { type Answer, type CallFacts, type Handler, makeContext } from './router.ts'

/**
 * Runs a handler, and passes the names of the parameters that it never read to `report`. If the handler starts a task,
 * we wait for that too. Nothing is reported for a call or task that fails, because it may have stopped early.
 */
export function runAndReportIgnored(
  handler: Handler,
  call: CallFacts,
  report: (names: string[]) => void,
): Promise<Answer> {
  const unread = new Set<string | symbol>(Object.keys(call.params))
  const params = new Proxy(call.params, {
    get(target, name) {
      unread.delete(name)
      return Reflect.get(target, name)
    },
  })

  let unfinishedCount = 0
  async function track<T>(work: () => T | Promise<T>): Promise<T> {
    unfinishedCount++
    const result = await work()
    unfinishedCount--
    if (unfinishedCount === 0) report([...unread].map(String))
    return result
  }

  const context = makeContext({ ...call, params })
  const startTask = context.task
  context.task = (type, id, run) => startTask(type, id, (task) => track(() => run(task)))
  return track(() => handler(context))
}
