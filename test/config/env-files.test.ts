import { mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseEnv } from 'node:util'
import { expect, test } from 'vitest'
import { type EnvRole, readEnvFiles } from '../../src/config/env-file.ts'
import { findMisplacedSecrets, findUnneededSecrets } from '../../src/config/unneeded-secrets.ts'
import { readVariableFiles } from '../../src/config.ts'
import { fileOf, folder, load, refusal, withCluster } from './files.ts'

function save(files: Record<string, string | Buffer>) {
  const site = mkdtempSync(join(folder, 'env-'))
  for (const [name, content] of Object.entries(files)) writeFileSync(join(site, name), content)
  return { QUORUM_CONFIG: join(site, 'quorum.yaml') }
}
const read = (content: string | Buffer) => readEnvFiles(save({ 'quorum.env': content }), ['bot'])
const url = "REDIS_URL='redis://a'"

test.each([
  ['a line of spaces', `  \n${url}`],
  ['an indented comment', `  # it's mine\n${url}`],
  ['a comment of systemd', `; mine\n${url}`],
  ['a tab', `\t${url}\t`],
  ['a no-break space', `\u00a0${url}`],
  ['export and spaces', "export  REDIS_URL = 'redis://a' # it's mine"],
  ['curly quotes', 'REDIS_URL=‘redis://a’'],
  ['UTF-16', Buffer.from(`\ufeff \r\n${url}\r\n`, 'utf16le')],
])('%s hides no variable', (_what, content) => {
  expect(read(content)).toEqual({ variables: { REDIS_URL: 'redis://a' }, warnings: [] })
})

test('each line may be UTF-8 or Windows-1252', () => {
  const mixed = Buffer.concat([Buffer.from("A='año'\n", 'latin1'), Buffer.from("B='año'\n")])
  expect(read(mixed).variables).toEqual({ A: 'año', B: 'año' })
})

test.each([
  'A=b c  # note\nB=\nC=x=y',
  'A="one\\ntwo"\nB=\'one\\ntwo\'\nC=`it\'s "so"`',
  "REDIS_CA='-----BEGIN\n# abc==\n\nX=1\n-----END'\nB=2",
  'A=1\nA=2\nmy.name-1=3',
  "A='one';\nB='two' note",
  "A='open\nB=2",
  'A=1\nmy notes',
])('%j has the values that Node reads', (text) => {
  expect(read(`${text}\n`).variables).toEqual({ ...parseEnv(`${text}\n`) })
})

test.each(['s3cret', 'TOKEN: s3cret', "TOKEN='s3cret"])(
  'the line %j is named but not shown, and hides nothing',
  (line) => {
    const { variables, warnings } = read(`A=1\n${line}\n${url}\n`)
    expect(variables.REDIS_URL).toBe('redis://a')
    expect(warnings).toEqual([expect.stringContaining('quorum.env:2 ')])
    expect(warnings[0]).not.toContain('s3cret')
  },
)

test.each(['REDIS_URL redis://s3cret', 'set QUORUM_KEY=s3cret', 'QUORUM_DATA: /s3cret'])(
  '%j stops the start, which would open another store',
  (line) => {
    const { message } = refusal(() => read(`\n\n${line}`))
    expect(message).toMatch(/quorum\.env:3:1 \w+ cannot be read/)
    expect(message).not.toContain('s3cret')
  },
)

test.each<[EnvRole, string]>([
  ['bot', 'ALL BOT'],
  ['worker', 'ALL WORKER'],
  ['root-worker', 'ALL WORKER ROOT'],
  ['tool', 'ALL BOT WORKER'],
])('a %s reads only its files', (role, names) => {
  const env = save({ 'quorum.env': 'ALL=1', 'bot.env': 'BOT=1', 'worker.env': 'WORKER=1', 'root.env': 'ROOT=1' })
  expect(Object.keys(readEnvFiles(env, [role]).variables).join(' ')).toBe(names)
})

test('whose a secret is follows from its place in quorum.yaml, whatever its name', () => {
  const file = fileOf(`
clusters: [{ tokens: { read: { secret: \${BOTH} }, act: { secret: \${BOTH} } } }]
hosts: [{ password: \${RACK_2} }]
people: [{ ntfy: \${PHONE} }]
chat: { discord: { token: \${CHAT} } }`)
  const files = readVariableFiles({ file })
  const env = { BOTH: '1', RACK_2: '1', PHONE: '1', CHAT: '1' }
  const rack = { name: 'RACK_2', belongsIn: 'root.env' }

  expect(findUnneededSecrets(files, env, ['bot'])).toEqual([rack, { name: 'PHONE', belongsIn: 'worker.env' }])
  expect(findUnneededSecrets(files, env, ['root-worker'])).toEqual([{ name: 'CHAT', belongsIn: 'bot.env' }])
  expect(findUnneededSecrets(files, { ...env, RACK_2: '' }, ['bot', 'worker'])).toEqual([])

  expect(findMisplacedSecrets(files, save({ 'quorum.env': 'RACK_2=1', 'bot.env': '' }), 'bot')).toEqual([rack])
  expect(findMisplacedSecrets(files, save({ 'quorum.env': 'RACK_2=1' }), 'bot')).toEqual([])
})

test.each([
  ['link', '0.0.0.0'],
  ['none', '127.0.0.1'],
])('in a container, a web chat with signIn: %s listens on %s', (signIn, host) => {
  const config = load(withCluster(`chat: { web: { signIn: ${signIn} } }`), 'bot', { QUORUM_WEB_HOST: '0.0.0.0' })
  expect(config.chat.web!.listen).toEqual({ host, port: 8484 })
})
