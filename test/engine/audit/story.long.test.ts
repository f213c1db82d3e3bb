import { execFile } from 'node:child_process'
import { readdir, readFile, stat, truncate } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { openAudit } from '../../../src/app/audit.ts'
import { parseRedisUrl } from '../../../src/config.ts'
import { connect, type Redis } from '../../../src/engine/store/redis.ts'
import { program, TestInstallation, until } from '../../fixtures/test-installation.ts'

const prefix = 'audited'
let installation: TestInstallation
let bot: Awaited<ReturnType<TestInstallation['bot']>>
let redis: Redis
let env: Record<string, string>

beforeAll(async () => {
  installation = await TestInstallation.start({ speed: 50 })
  bot = await installation.bot(prefix)
  await installation.localWorker(prefix)
  env = await installation.environment(prefix)
  redis = connect(parseRedisUrl(installation.redis.url), 'queue', () => {})
})

afterAll(async () => {
  redis?.disconnect()
  await installation?.close()
})

/** The whole trail, oldest first, read with the key of this world. */
async function trail() {
  const key = Buffer.from(env.QUORUM_KEY!, 'hex')
  const { trail } = openAudit({ redis, prefix, key, dataDir: installation.folder })
  return (await trail.list(() => true, 1000)).map(({ record }) => record!)
}

/** `quorum audit …`, as somebody at the machine types it. */
const quorumAudit = (...args: string[]): Promise<{ code: number; out: string }> =>
  new Promise((resolve) => {
    execFile(process.execPath, [`${program}/src/cli.js`, 'audit', ...args], { env }, (error, out, err) =>
      resolve({ code: error ? Number(error.code) : 0, out: out + err }),
    )
  })
const verify = (...args: string[]) => quorumAudit('verify', ...args)

const ended = (title: string) => bot.card((card) => card.state === 'ok' && card.title.includes(title), title)

test('vm delete: the request, the decisions of two people and the job are recorded in order', async () => {
  await bot.say('operator', 'vm create victim node:pve1 disk:1G')
  await ended('victim')
  const before = (await trail()).length
  await bot.say('operator', 'vm delete victim')
  const card = await bot.card((message) => message.actions?.[0]?.id === 'confirm', 'the question')
  await bot.click('operator', card.id, 'confirm')
  await bot.card((message) => message.actions?.[0]?.id === 'approve', 'the wish for an approval')
  await bot.click('operator', card.id, 'approve')
  await bot.card((message) => message.error?.code === 'own-approval', 'the refusal')
  await bot.click('admin', card.id, 'approve')
  await bot.card((message, { id }) => id === card.id && message.state === 'ok', 'the end')
  const story = (await trail()).slice(before)
  expect(story.map(({ kind, who, action, result }) => [kind, who?.identity, action ?? result])).toEqual([
    ['asked', 'web:operator', undefined],
    ['confirmed', 'web:operator', 'confirm'],
    ['refused', 'web:operator', 'approve'],
    ['approved', 'web:admin', 'approve'],
    ['ordered', 'web:operator', undefined],
    ['started', 'web:operator', undefined],
    ['effect', 'web:operator', undefined],
    ['upid', 'web:operator', undefined],
    ['ended', 'web:operator', 'ok'],
  ])
  const [asked, confirmed, refused, approved, ordered, , effect, task, end] = story
  const plan = { title: expect.stringContaining('victim'), hash: expect.stringMatching(/^\w{20}$/) }
  expect(asked).toMatchObject({ path: 'vm delete', line: 'vm delete victim', cluster: 'main', plan })
  expect(asked?.target).toBe('web:general')
  expect(refused?.result).toBe('own-approval')
  expect(new Set([asked, confirmed, approved, ordered].map((one) => one?.plan?.hash)).size).toBe(1)
  expect(ordered?.approvals).toEqual([{ identity: 'web:admin' }])
  expect(effect?.effect).toMatchObject({ node: 'pve1', types: ['qmdestroy'] })
  expect(task?.upids?.[0]).toMatch(/^UPID:pve1:.*:qmdestroy:\d+:/)
  expect(end?.upids).toEqual(task?.upids)
  expect(new Set(story.slice(4).map(({ job }) => job))).toEqual(new Set([ordered?.job]))
  expect(story.map(({ seq }) => seq)).toEqual(story.map((_, i) => before + 1 + i))
})

test('typed secrets are not in the audit trail', async () => {
  const line = 'vm create web9 password:hunter2secret token=quorum@pve!bot=f0a9b1c2-1111-2222-3333-444455556666'
  await bot.say('operator', line)
  await until(async () => (await trail()).some(({ line = '' }) => line.includes('web9')), 'the refusal in the trail')
  const all = JSON.stringify(await redis.xrange(`${prefix}:audit`, '-', '+'))
  expect(all).toContain('vm create web9 password:[secret] token=[secret]')
  const { readToken, token } = installation.sim
  const secrets = ['hunter2secret', 'f0a9b1c2', env.QUORUM_KEY!, readToken.secret, token.secret]
  for (const secret of secrets) expect(all).not.toContain(secret)
})

test('only admins can list, export and verify the audit trail in the chat', async () => {
  await bot.say('admin', 'audit list most:50', 'audit')
  const { message } = await bot.card(({ table }) => table !== undefined, 'the list', 'audit')
  expect(message.table?.rows.map((row) => row[0])).toEqual(
    expect.arrayContaining(['requested', 'approved', 'sent to Proxmox', 'job ended']),
  )
  await bot.say('admin', 'audit export json who:web:admin', 'audit')
  const exported = await bot.card(({ log }) => log !== undefined, 'the export', 'audit')
  const entries = exported.message.log!.map((line) => JSON.parse(line) as { kind: string; mac: string })
  expect(entries.map(({ kind }) => kind)).toEqual(['approved', 'ordered'])
  expect(entries[0]?.mac).toMatch(/^[\w-]{43}$/)
  await bot.say('admin', 'audit verify', 'audit', 'es')
  await bot.card(({ title, fields }) => title.includes('íntegra') && fields?.length === 1, 'the check', 'audit')
  await bot.say('operator', 'audit list', 'audit')
  await bot.card(({ error }) => error?.code === 'not-allowed', 'the refusal', 'audit')
})

test('a process saves and logs the head, without a message; with the file alone, removed entries are found', async () => {
  const second = await installation.worker(prefix, { channels: [{ post: ['web:heads'] }] }, [], { LOG_LEVEL: 'info' })
  const logged = await until(() => second.log.find((line) => line.includes('head of the audit trail')), 'the head')
  const { head } = JSON.parse(logged) as { head: string }
  expect((await verify('--head', head)).code).toBe(0)
  await second.kill9()
  expect(await bot.messages('heads')).toEqual([])
  const file = join(installation.folder, 'audit-head.log')
  const lines = (await readFile(file, 'utf8')).trim().split('\n')
  expect(lines.at(-1)).toMatch(new RegExp(`^\\d{4}-\\d\\d-\\d\\dT\\S+Z ${prefix} ${head}$`))
  expect((await stat(file)).mode & 0o777).toBe(0o600)
  const rows = await redis.xrange(`${prefix}:audit`, '-', '+')
  await redis.xtrim(`${prefix}:audit`, 'MAXLEN', 0)
  const cut = await verify()
  expect(cut.out).toContain(`The newest entries were removed: 1 to ${head.split('.')[0]} are missing`)
  expect(cut.code).toBe(1)
  await redis.del(`${prefix}:audit`)
  for (const [id, fields] of rows) await redis.xadd(`${prefix}:audit`, id, ...fields)
})

test('quorum audit verify exits with 0 for an intact trail, and with 1 and the place for a modified one', async () => {
  const whole = await verify()
  expect(whole.out).toMatch(/is intact: \d+ entries/)
  expect(whole.code).toBe(0)
  const head = /^Head: (\S+)$/m.exec(whole.out)?.[1] ?? ''
  expect(await verify('--head', head)).toMatchObject({ code: 0 })
  expect((await verify('--head', 'nonsense')).code).toBe(1)
  const rows = await redis.xrange(`${prefix}:audit`, '-', '+')
  const rewrite = async (entries: typeof rows) => {
    await redis.del(`${prefix}:audit`)
    for (const [id, fields] of entries) await redis.xadd(`${prefix}:audit`, id, ...fields)
  }
  const [id, fields] = rows[4]!
  await rewrite(rows.with(4, [id, fields.with(1, fields[1]!.replace('web:operator', 'web:0perator'))]))
  const changed = await verify()
  expect(changed.out).toContain('Entries 5 to 5 were changed')
  expect(changed.code).toBe(1)
  await rewrite(rows.slice(0, -2))
  const cut = await verify('--head', head)
  expect(cut.out).toContain(`${rows.length - 1} to ${rows.length} are missing`)
  expect(cut.code).toBe(1)
  await rewrite(rows)
  expect((await verify()).code).toBe(0)
})

test('what was moved from Redis to files is verified, listed and exported with the rest', async () => {
  const key = Buffer.from(env.QUORUM_KEY!, 'hex')
  const audit = openAudit({ redis, prefix, key, dataDir: installation.folder })
  const all = await trail()
  const { job } = all.find(({ path, job }) => path === 'vm create' && job !== undefined)!
  await audit.trail.moveToFiles({ before: Date.now() - 1000, limit: 3 })
  expect(await redis.xlen(`${prefix}:audit`)).toBeLessThan(4)
  expect((await verify()).out).toContain(`is intact: ${all.length} entries`)
  expect(
    (await quorumAudit('export')).out
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line).seq),
  ).toEqual(all.map(({ seq }) => seq))
  const listed = await quorumAudit('list', '--job', job!, '--most', '2')
  expect(listed.out).toMatch(/^\d+ .*Proxmox task.*\n\d+ .*job ended.*ok\n$/)
  await bot.say('admin', `audit list job:${job}`, 'moved')
  await bot.card(({ table }) => table?.rows.length === 5, 'the list', 'moved')
  const folder = join(installation.folder, `audit-${prefix}`)
  for (const file of await readdir(folder)) await truncate(join(folder, file), 100)
  const damaged = await verify()
  expect(damaged.out).toContain(`audit-${prefix}/`)
  expect(damaged.out).toContain('The file is damaged')
  expect(damaged.code).toBe(1)
})
