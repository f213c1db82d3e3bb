/** An in-memory version of the services for restore tests (trial restores of backups), for tests without Redis. */
import { randomBytes } from 'node:crypto'
import type { Services } from '../../../src/core/services.ts'
import { RecordCrypto } from '../../../src/engine/store/record-crypto.ts'
import { planScheduledTest } from '../../../src/features/restore-tests/plan-test.ts'
import type {
  JobContext,
  NewTestSchedule,
  RestoreTestServices,
  TestSchedule,
} from '../../../src/features/restore-tests/restore-tests.ts'
import { RestoreTestStore } from '../../../src/features/restore-tests/store.ts'

/** Uses the real `RestoreTestStore` on top of fake Redis commands. Schedules are stored but never run. */
export class MemoryRestoreTests implements RestoreTestServices {
  /** The data that Redis would hold, by key and field. A string value is stored under the field name `''`. */
  readonly stored: Record<string, Record<string, string>> = {}
  planned: TestSchedule[] = []
  readonly store: RestoreTestStore
  readonly #getServices: (() => Services) | undefined

  constructor(getServices?: () => Services) {
    this.#getServices = getServices
    const hget = async (key: string, field: string) => this.stored[key]?.[field] ?? null
    const hset = async (key: string, field: string, value: string) => {
      this.stored[key] = { ...this.stored[key], [field]: value }
    }
    const commands = {
      hget,
      hset,
      hgetall: async (key: string) => this.stored[key] ?? {},
      hdel: async (key: string, field: string) => delete this.stored[key]?.[field],
      get: (key: string) => hget(key, ''),
      setex: (key: string, _seconds: number, value: string) => hset(key, '', value),
    }
    this.store = new RestoreTestStore(commands, 'test', new RecordCrypto(randomBytes(32)))
  }

  schedules = async (cluster: string) => this.planned.filter((schedule) => schedule.cluster === cluster)

  endSchedule = async ({ id }: TestSchedule) => {
    this.planned = this.planned.filter((schedule) => schedule.id !== id)
    return 'ended' as const
  }

  addSchedule = async (job: string, ordered: NewTestSchedule) => {
    const approval = {
      job,
      line: '',
      requester: 'web:operator',
      approvedBy: [],
      createdAt: Date.now(),
      endsAt: Number.MAX_SAFE_INTEGER,
    }
    this.planned.push({
      ...ordered,
      ...approval,
      id: 'abc123',
      cluster: 'main',
      target: 'web:general',
      language: 'en',
      runs: [],
    })
    return this.planned.at(-1)!
  }

  planTest = (context: JobContext, vmid: number, timeoutSeconds: number) =>
    planScheduledTest(this.#getServices!(), context, vmid, timeoutSeconds)
}
