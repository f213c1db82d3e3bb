/** The dispatcher with toy commands, on a clock that stands still and with commands that a test can alter. */
import type { Command, JobPlan } from '../../src/core/command.ts'
import type { TestRedis } from '../fixtures/test-redis.ts'
import { toyDispatch } from '../fixtures/toy-dispatch.ts'

export const minuteMs = 60_000

export function changedToy(testRedis: TestRedis, options: Parameters<typeof toyDispatch>[1] = {}) {
  const toy = toyDispatch(testRedis, options)
  const { services, jobStore, trail } = toy
  const time = { ms: Date.now() }
  services.now = () => time.ms

  const changeCommand = (path: string, changes: Partial<Command>) =>
    void Object.assign(services.catalogue.commandAt(path), changes)

  return {
    ...toy,
    time,
    changeCommand,
    /** Makes the command add `changes` to each of its plans. The test may modify that object later. */
    changePlans(path: string, changes: Partial<JobPlan>): void {
      const { plan } = services.catalogue.commandAt(path)
      changeCommand(path, { plan: async (context) => ({ ...(await plan(context)), ...changes }) as JobPlan })
    },
    /** Returns the stored job of a card, or `undefined` if none was queued. */
    async recordOf(card: string) {
      const id = await jobStore.ofCard(card)
      return id === undefined ? undefined : jobStore.record(id)
    },
    /** Returns the audit entries, oldest first. */
    async readAudit() {
      const entries = await trail.list(() => true, 100)
      return entries.map(({ record }) => record!).sort((a, b) => a.seq - b.seq)
    },
  }
}
