/** Gives each stored health report its `ofFileSystems`, which the releases before that check didn't store. */
import type { Conversion, StoreContext } from '../migration.ts'
import { rewriteString } from '../rewrite.ts'
import { scanKeys } from '../scan.ts'

export async function* findHealthReports({ redis, prefix, recordCrypto }: StoreContext): AsyncGenerator<Conversion> {
  const kind = 'health-report'
  for await (const { key, id } of scanKeys(redis, `${prefix}:${kind}:`, 'string')) {
    const sealed = (await redis.get(key)) ?? ''
    const report = recordCrypto.verify(kind, id, sealed) as { ofFileSystems?: object } | undefined
    if (!report || report.ofFileSystems) continue

    const converted = recordCrypto.wrap(kind, id, { ...report, ofFileSystems: {} })
    yield { kind, id, apply: () => rewriteString(redis, key, sealed, converted) }
  }
}
