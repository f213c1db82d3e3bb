/**
 * Finds the parameters that the simulator accepts but ignores. The schema allows every parameter that Proxmox has,
 * while a handler only implements those that Quorum has needed so far. Without a report, a new command would get a 200
 * for a setting that was never stored.
 */
import { type Answer, type Context, createParamReader, type Handler } from './router.ts'

/**
 * Runs a handler, and calls `report` with the name of each parameter that it never read. If the handler starts a task,
 * we wait for that too. Nothing is reported for a call or task that fails, because it may have stopped early.
 */
export function runAndReportIgnored(
  handler: Handler,
  context: Context,
  report: (name: string) => void,
): Promise<Answer> {
  const unread = new Set(Object.keys(context.params))
  const params = new Proxy(context.params, {
    get(target, name) {
      unread.delete(String(name))
      return Reflect.get(target, name)
    },
  })

  let unfinishedCount = 0
  async function track<T>(work: () => T | Promise<T>): Promise<T> {
    unfinishedCount++
    const result = await work()
    unfinishedCount--
    if (unfinishedCount === 0) for (const name of unread) report(name)
    return result
  }

  const task: Context['task'] = (type, id, run) => context.task(type, id, (handle) => track(() => run(handle)))
  return track(() => handler({ ...context, ...createParamReader(params), params, task }))
}
