import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, test } from 'vitest'
import { parseModule } from './modules.ts'
import { maxFilesPerFolder, rules } from './rules.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))

const sources = ['src', 'commands', 'workers', 'test'].flatMap((folder) =>
  readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.ts'))
    .map((path) => `${folder}/${path}`),
)

describe('our files', () => {
  const modules = sources.map((path) => parseModule(path, readFileSync(join(root, path), 'utf8')))

  test('are found', () => {
    expect(modules.map(({ path }) => path)).toContain('src/core/errors.ts')
  })

  for (const { says, faults } of rules) {
    test(says, () => {
      expect(faults(modules)).toEqual([])
    })
  }
})

/** Path → source. What a case leaves out is not there. */
type Project = Readonly<Record<string, string>>

/** Each breaks one rule, in the file named first; the rule must say so, and no other rule may complain. */
const broken: Record<string, Project[]> = {
  'a folder imports only what its layer allows': [
    { 'src/core/clock.ts': `import { readFileSync } from 'node:fs'` },
    { 'src/core/reply.ts': `import type { Guest } from '../proxmox/port.ts'` },
    { 'src/dialog/dispatch.ts': `import type { Incident } from '../features/incidents/incidents.ts'` },
    { 'src/dialog/dispatch.ts': `import { queue } from '../engine/jobs/queue.ts'` },
    { 'src/cluster/ha/drain.ts': `import { interpret } from '../../dialog/resolver/interpret.ts'` },
    { 'src/orders/read-order.ts': `import { interpret } from '../dialog/resolver/interpret.ts'` },
    { 'src/orders/planning.ts': `import type { Guest } from '../proxmox/port.ts'` },
    { 'src/syntax/parse.ts': `import type { TypedLine } from '../orders/events.ts'` },
    { 'src/core/needs.ts': `import type { Catalogue } from '../syntax/catalogue.ts'` },
    { 'src/core/hash.ts': `import pino from 'pino'` },
    { 'src/cluster/ha/diff.ts': `import { render } from '../../chat/slack/render.ts'` },
    { 'commands/vm/list.ts': `import { queue } from '../../src/engine/jobs/queue.ts'\nexport default queue` },
    { 'workers/vm-create.ts': `import vmList from '../commands/vm/list.ts'\nexport default vmList` },
    { 'workers/vm-create.ts': `export { post as default } from '../src/chat/slack/post.ts'` },
    { 'src/chat/discord/post.ts': `import { render } from '../slack/render.ts'` },
    { 'src/chat/slack/post.ts': `import { queue } from '../../engine/jobs/queue.ts'` },
    { 'src/chat/cards.ts': `import { render } from './unlisted.ts'` },
    { 'src/simulator/cluster.ts': `import type { UserError } from '../core/errors.ts'` },
    { 'src/simulator/cluster.ts': `import { connect } from '../proxmox/client.ts'` },
    { 'src/simulator/cluster.ts': `import yaml from 'yaml'` },
    { 'src/chat/http/health.ts': `const queue = await import('../../engine/jobs/queue.ts')` },
    { 'src/engine/jobs/queue.ts': `import type { Drill } from '../../features/drills/drills.ts'` },
    { 'src/engine/jobs/queue.ts': `import { start } from '../../app/runtime.ts'` },
    { 'src/engine/jobs/queue.ts': `import { standIn } from '../../../test/stand-in.ts'` },
    { 'src/config.ts': `import { connect } from './proxmox/client.ts'` },
    { 'src/cluster/ha/drain.ts': `import type { Drill } from '../../features/drills/drills.ts'` },
    { 'src/features/drills/check.ts': `import { en } from '../../text/en.ts'` },
    { 'elsewhere/lost.ts': `export const lost = true` },
  ],
  'only the guard takes a node down': [
    { 'src/features/updates/reboot.ts': `await proxmox.hostPower(node, 'reboot')` },
    { 'src/features/updates/reboot.ts': `const { hostPower } = proxmox` },
    { 'src/features/drills/cut.ts': `await powerDevices.switchPower(node, 'off')` },
    { 'src/features/drills/cut.ts': `await powerDevices.switchPower(node, state)` },
    { 'src/features/drills/cut.ts': `await powerDevices.switchNetwork(node, 'cut', storage)` },
  ],
  'a topic imports only the topics below it': [
    { 'src/cluster/guests/guest.ts': `import { restore } from '../backups/restore.ts'` },
    { 'src/features/incidents/timeline.ts': `import type { Drill } from '../drills/drills.ts'` },
    { 'src/engine/store/redis.ts': `import { queue } from '../jobs/queue.ts'` },
    { 'src/features/watch/compare.ts': `import { effects } from '../incidents/effects.ts'` },
    { 'src/cluster/hosts/quorum.ts': `import type { HaSite } from '../guests/ha-state.ts'` },
    { 'src/app/runtime.ts': `import { openWeb } from './bot/web.ts'` },
    { 'src/app/worker/worker.ts': `const web = await import('../bot/web.ts')` },
    { 'src/dialog/resolver/cards.ts': `import { Dispatch } from '../dispatch.ts'` },
    { 'src/proxmox/calls/task.ts': `import type { Upid } from '../port.ts'` },
    { 'src/core/worker.ts': `export type { Liveness } from './evidence/node-liveness.ts'` },
    { 'src/simulator/model/model.ts': `import type { Routes } from '../requests/router.ts'` },
    { 'src/features/billing/invoice.ts': '' },
    { 'src/syntax/spanish/spell-line.ts': '' },
    { 'src/cluster/loose.ts': '' },
  ],
  'the bot and the workers know features only from their list': [
    { 'src/app/bot/bot.ts': `import { incidentClicks } from '../../features/incidents/cards/incident-clicks.ts'` },
    { 'src/app/worker/worker.ts': `const { openDrills } = await import('../features/drills/drills.ts')` },
    { 'src/app/wiring/dispatch-services.ts': `import { openPower } from '../features/power/power.ts'` },
    { 'src/app/services.ts': `import type { Power } from '../features/power/power.ts'` },
  ],
  'a folder holds fewer than 40 files': [
    Object.fromEntries(Array.from({ length: maxFilesPerFolder + 1 }, (_, index) => [`src/core/${index}.ts`, ''])),
  ],
  'a package that has a home is imported there alone': [
    { 'src/chat/http/slack.ts': `import type { App } from '@slack/bolt'` },
    { 'src/chat/web/send.ts': `import { Client } from 'discord.js'` },
    { 'src/chat/http/metrics.ts': `import { Queue } from 'bullmq'` },
    { 'src/app/runtime.ts': `import { Redis } from 'ioredis'` },
    { 'src/engine/audit/chain.ts': `const { Redis } = await import('ioredis')` },
    { 'src/app/runtime.ts': `import proxmoxApi from 'proxmox-api'` },
    { 'src/chat/http/probe.ts': `import { request } from 'undici'` },
  ],
  'only src/config.ts reads the environment': [
    { 'src/engine/jobs/queue.ts': `export const url = process.env['REDIS_URL']` },
    { 'src/engine/jobs/queue.ts': `export const url = globalThis.process.env.REDIS_URL` },
    { 'src/engine/jobs/queue.ts': `const { env } = process\nexport const url = env.REDIS_URL` },
    { 'src/engine/jobs/queue.ts': `import { env } from 'node:process'\nexport const url = env.REDIS_URL` },
    { 'commands/vm/list.ts': `export default process['env'].HOME` },
  ],
  'a failure becomes a value only through observe or bestEffort': [
    { 'src/cluster/ha/votes.ts': 'const votes = await proxmox.votes().catch(() => [])' },
    { 'src/cluster/ha/votes.ts': 'const flags = await proxmox.cephFlags().catch((): string[] => [])' },
  ],
  'only judgeLiveness compares the status of a node': [
    { 'src/cluster/ha/up.ts': `const isUp = node.status !== 'offline'` },
  ],
  'a limit for Proxmox is a named kind of wait': [
    { 'src/cluster/nodes/boot.ts': 'proxmox.nodeTime(node, { timeoutMs: 2000 })' },
    { 'src/cluster/nodes/boot.ts': 'const signal = AbortSignal.timeout(800)\nproxmox.resources({ signal })' },
    { 'src/cluster/nodes/boot.ts': 'tryWithin(800, () => proxmox.resources())' },
  ],
  'a wait inside a process is measured with steadyNow': [
    { 'src/engine/jobs/wait.ts': 'const deadlineMs = Date.now() + 1000' },
    { 'src/engine/jobs/wait.ts': 'class Wait { #beganAtMs = Date.now() }' },
    { 'src/app/bot/pace.ts': 'const pace = new Pace(() => Date.now() * tempo)' },
  ],
  'a table of texts is checked by defineTexts or defineTranslation': [
    { 'src/cluster/ha/texts.ts': `const texts: Bilingual<typeof en> = { en, es }` },
  ],
  'no folder is named utils': [{ 'src/engine/jobs/utils/sleep.ts': '' }, { 'test/util/ports.ts': '' }],
  'a relative import ends in .ts': [
    { 'src/engine/jobs/queue.ts': `import { lock } from './lock.js'` },
    { 'src/engine/jobs/queue.ts': `export * from './lock'` },
    { 'src/engine/jobs/queue.ts': `export const later = () => import('./lock')` },
  ],
  'every command and every worker is a default export': [
    { 'commands/vm/list.ts': `export const list = 1` },
    { 'workers/vm-create.ts': `export const create = 1` },
  ],
  'only src/proxmox searches the text of an error from Proxmox': [
    { 'src/features/health/zfs.ts': `if (error.text.includes('not installed')) skip()` },
    { 'src/cluster/guests/own.ts': `const isGone = /does not exist/.test(error.text)` },
  ],
  'a comment line has at most 120 characters': [{ 'src/core/long.ts': `// ${'a'.repeat(118)}` }],
  'our files import each other in no circle': [
    {
      'src/engine/jobs/a.ts': `import { b } from './b.ts'\nexport const a = b`,
      'src/engine/jobs/b.ts': `export * from './c.ts'`,
      'src/engine/jobs/c.ts': `import { a } from './a.ts'\nexport const c = a`,
    },
    { 'src/engine/jobs/self.ts': `import * as self from './self.ts'\nexport default self` },
  ],
}

const faultsOf = (project: Project): [says: string, fault: string][] => {
  const modules = Object.entries(project).map(([path, source]) => parseModule(path, source))
  return rules.flatMap(({ says, faults }) => faults(modules).map((fault): [string, string] => [says, fault]))
}

describe('a broken project', () => {
  test('has a case for every rule', () => {
    expect(Object.keys(broken).sort()).toEqual(rules.map(({ says }) => says).sort())
  })

  for (const [says, projects] of Object.entries(broken)) {
    for (const project of projects) {
      test(`${says}: not ${Object.entries(project)[0]?.join(' with ')}`, () => {
        const found = faultsOf(project)
        expect(found).toHaveLength(1)
        expect(found[0]?.[0]).toBe(says)
        expect(found[0]?.[1]).toContain(Object.keys(project)[0])
      })
    }
  }
})

test('a sound project has no fault', () => {
  const sound: Project = {
    'commands/vm/group.ts': `export const summary = 'Guests'`,
    'commands/vm/list.ts': `
      import { z } from 'zod'
      import type { Guest } from '../../src/proxmox/port.ts'
      import { defineCommand } from '../../src/core/command.ts'
      import { predict } from '../../src/cluster/ha/predict.ts'
      import create from '../../workers/vm-create.ts'
      export default defineCommand(z, predict, create satisfies Guest)`,
    'workers/vm-create.ts': `import { defineWorker } from '../src/core/worker.ts'\nexport default defineWorker()`,
    'src/core/command.ts': `import { z } from 'zod'\nimport type { Worker } from './worker.ts'`,
    'src/core/worker.ts': `import { defineCommand } from './command.ts'`,
    'src/cluster/ha/predict.ts': `import { UserError } from '../../core/errors.ts'\nimport { open } from '../../engine/jobs/queue.ts'`,
    'src/chat/slack/post.ts': `import { App } from '@slack/bolt'\nimport { Agent } from 'undici'`,
    'src/chat/discord/post.ts': `import { Client } from 'discord.js'`,
    'src/engine/jobs/queue.ts': `import { Queue } from 'bullmq'\nimport type { Message } from '../../core/message.ts'`,
    'src/simulator/page.ts': `import { Hono } from 'hono'`,
    'src/config.ts': `import { read } from './config/read.ts'\nexport const config = read(process.env)`,
    'src/app/runtime.ts': `import { post } from '../chat/slack/post.ts'\nimport { queue } from '../engine/jobs/queue.ts'`,
    'src/app/features/usage.ts': `import { openCounterStore } from '../../features/usage/counters.ts'`,
    'src/app/wiring/feature-list.ts': `import { usageFeature } from '../features/usage.ts'`,
    'src/app/wiring/feature-hooks.ts': `import type { Feature } from '../features/types.ts'`,
    'test/queue.test.ts': `import { App } from '@slack/bolt'\nconst home = process.env.HOME`,
  }
  expect(faultsOf(sound)).toEqual([])
})
