/**
 * Migrates the data in Redis at startup, and reports stored records that can't be read.
 *
 * Every record is validated against its schema when it is read. An invalid record, such as one written by a different
 * version of Quorum, is skipped so that it doesn't block work on the others.
 */

import type { Config } from '../config.ts'
import { defineTexts, interpolate } from '../core/language.ts'
import { isPrivateLine, listTypedCommands } from '../dialog/private-lines.ts'
import type { WebChatContext } from '../engine/store/format-4/old-channel.ts'
import { openStore } from '../engine/store/open-store.ts'
import type { UnreadableRecord } from '../engine/store/records.ts'
import type { Catalogue } from '../syntax/catalogue.ts'
import { listWebChannels } from './cluster-channels.ts'
import { postWarning } from './post-warning.ts'
import type { Runtime } from './runtime.ts'

const texts = defineTexts({
  en: {
    title: 'A stored record cannot be read',
    text: 'Quorum skips a record of the kind `{kind}` and goes on with all others. Its log has the id and the reason. Check that all processes run the same version: `quorum --version` on each server.',
  },
  es: {
    title: 'No se puede leer un registro guardado',
    text: 'Quorum omite un registro de tipo `{kind}` y continúa con todos los demás. Su log tiene el id y el motivo. Revisa que todos los procesos tengan la misma versión: `quorum --version` en cada servidor.',
  },
})

/** The minimum time between notices about the same kind of record, across all records and processes. */
const noticeIntervalSeconds = 24 * 3600

/** Reports unreadable records. Each record is logged once, and its kind goes to the audit trail and the chat. */
export class UnreadableRecords {
  readonly #logged = new Set<string>()

  report(record: UnreadableRecord, runtime: Runtime): void {
    const name = `${record.kind} ${record.id}`
    if (this.#logged.has(name)) return

    this.#logged.add(name)
    runtime.log.error(record, 'a stored record cannot be read; skipped')
    announce(record.kind, runtime).catch((error) => runtime.report(error, { unreadable: name }))
  }
}

async function announce(kind: string, runtime: Runtime): Promise<void> {
  const result = `${kind.replaceAll(' ', '-')}-unreadable`
  if (!(await runtime.audit.log.claimOnce(result, noticeIntervalSeconds))) return

  await runtime.audit.log.append({ kind: 'lost', result })
  await postWarning(runtime, `${result}-${Date.now()}`, (language) => ({
    title: texts[language].title,
    text: interpolate(texts[language].text, { kind }),
  }))
}

/**
 * Migrates the stored data to the current format. This must run before anything reads the data.
 * @throws StoreRefused
 */
export async function migrateStore(runtime: Runtime, host: { key: Buffer; dataDir: string }): Promise<void> {
  const { queueRedis: redis, prefix, recordCrypto, log, audit, config, catalogue } = runtime
  const unreadable = new UnreadableRecords()

  await openStore({
    ...host,
    redis,
    prefix,
    recordCrypto,
    log,
    tz: config.oncall.tz,
    onUnreadable: (record) => unreadable.report(record, runtime),
    webChat: describeWebChat(config, catalogue),
    clusterNames: config.clusters.map(({ name }) => name),
    audit: {
      addMigration: () => audit.log.append({ kind: 'migrated', result: 'from-format-1' }),
      async hasMigration(): Promise<boolean> {
        for await (const { record } of audit.trail.entries()) if (record?.kind === 'migrated') return true
        return false
      },
    },
  })
}

/** Returns what the migration needs to work out who may read the web chat's old messages. */
export const describeWebChat = (config: Config, catalogue: Catalogue): WebChatContext['webChat'] => ({
  hasSignIn: config.chat.web?.signIn !== 'none',
  configuredChannels: listWebChannels(config),
  accounts: config.people.flatMap(({ ids }) => ids),
  commandsIn: (text) => listTypedCommands(text, catalogue).map(({ command }) => command),
  isPrivateLine: (text) => isPrivateLine(text, catalogue),
})
