/**
 * Gives each cluster its own copy of the stored on-call shift. Format 4 had one for all clusters, but a role's limits
 * can put a different person on call in each.
 */
import type { Conversion, StoreContext } from '../migration.ts'

export interface ShiftContext extends StoreContext {
  clusterNames: readonly string[]
}

const purpose = 'oncall-shift'

export async function* findCommonShift(context: ShiftContext): AsyncGenerator<Conversion> {
  const { redis, prefix, recordCrypto, clusterNames } = context
  const key = `${prefix}:oncall:shift`
  const [sealed] = await redis.mget(key)
  const shift = recordCrypto.verify(purpose, 'current', sealed ?? '')
  if (shift === undefined) return

  async function apply(): Promise<void> {
    const transaction = redis.multi()
    // `NX` keeps a shift that another process has stored since it finished the migration.
    for (const name of clusterNames) transaction.set(`${key}:${name}`, recordCrypto.wrap(purpose, name, shift), 'NX')
    await transaction.del(key).exec()
  }
  yield { kind: purpose, id: 'current', apply }
}
