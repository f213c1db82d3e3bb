import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { readEnvFiles } from '../../src/config/env-file.ts'
import { loadConfig } from '../../src/config.ts'
import { openBlueprints } from '../../src/features/blueprints/blueprint-files.ts'
import { openMemoryUrls } from '../commands/fixtures/memory-urls.ts'
import { clusterWith, faultsOf, folder, load, refusal, withCluster } from './files.ts'

const saved = join(folder, 'saved')
mkdirSync(saved, { recursive: true })

function save(name: string, content: string | Buffer) {
  writeFileSync(join(saved, name), content)
  return join(saved, name)
}

const withCrlf = (text: string) => text.replaceAll('\n', '\r\n')
const toUtf16 = (text: string) => Buffer.from(text, 'utf16le')

/** The bytes that editors and shells write for a text. */
const editorForms = Object.entries({
  'Notepad, UTF-8': withCrlf,
  'Notepad, UTF-8 with BOM': (text: string) => `\ufeff${withCrlf(text)}`,
  "Notepad's UTF-16 LE and PowerShell 5's >": (text: string) => toUtf16(`\ufeff${withCrlf(text)}`),
  'Notepad, UTF-16 BE': (text: string) => toUtf16(`\ufeff${withCrlf(text)}`).swap16(),
  'iconv, UTF-16 LE without BOM': toUtf16,
  'iconv, UTF-16 BE without BOM': (text: string) => toUtf16(text).swap16(),
  'a BOM and LF': (text: string) => `\ufeff${text}`,
  'CR as line end': (text: string) => text.replaceAll('\n', '\r'),
  'both LF and CRLF': (text: string) => text.replace('\n', '\r\n'),
  'no last line end': (text: string) => text.trimEnd(),
})

/** Windows-1252, which Notepad and PowerShell 5's `Set-Content` call "ANSI". Unlike Latin-1, it has ’ and €. */
const toAnsi = (text: string) => Buffer.from(withCrlf(text).replaceAll('’', '\x92').replaceAll('€', '\x80'), 'latin1')

const savedForms = [
  ...editorForms,
  ...Object.entries({
    'a Markdown fence': (text: string) => `\`\`\`yaml\n${text}\`\`\`\n`,
    'no-break spaces': (text: string) => text.replace(/^ +/gm, (spaces) => '\u00a0'.repeat(spaces.length)),
  }),
]

/** So short that a detector of encodings would have little to go by. */
const spanish = 'Peña’s5€'

describe('accents', () => {
  const files = {
    'quorum.yaml': {
      write: (value: string) => `# Configuración\n${clusterWith(`root: { password: "${value}" }`)}`,
      read: (path: string) => loadConfig({ path, role: 'root-worker', env: {} }).clusters[0]!.root!.password!.reveal(),
    },
    'quorum.env': {
      write: (value: string) => `PASSWORD='${value}'\n# Configuración\n`,
      read: () => readEnvFiles({ QUORUM_CONFIG: join(saved, 'quorum.yaml') }, ['bot']).variables.PASSWORD,
    },
    'accents.yaml': {
      write: (value: string) => `# Configuración\nstorage:\n- { id: nas, type: nfs, server: a, export: "/${value}" }\n`,
      async read() {
        const result = await openBlueprints(saved, openMemoryUrls()).read('accents')
        return result && 'blueprint' in result ? result.blueprint.storage?.[0]?.export?.slice(1) : result
      },
    },
  }

  describe.each(Object.entries(files))('in %s', (name, { write, read }) => {
    test.each(editorForms)('survive %s', async (_, change) => {
      expect(await read(save(name, change(write(spanish))))).toBe(spanish)
    })

    test('do no harm in a comment that was saved as ANSI', async () => {
      expect(await read(save(name, toAnsi(write('plain'))))).toBe('plain')
    })
  })

  test('in a value that was saved as ANSI are read in quorum.env, and refused with the cause in YAML', async () => {
    const readAnsi = (name: keyof typeof files) => files[name].read(save(name, toAnsi(files[name].write(spanish))))

    expect(readAnsi('quorum.env')).toBe(spanish)
    expect(refusal(() => readAnsi('quorum.yaml')).faults).toMatchObject([{ hint: 'Save the file as UTF-8.' }])
    expect(await readAnsi('accents.yaml')).toHaveProperty('faults.0.code', 'encoding')
  })
})

describe('a blueprint', () => {
  const azuay = readFileSync(new URL('../../examples/azuay.yaml', import.meta.url), 'utf8')
  const read = (content: string | Buffer) => {
    save('site.YAML', content)
    return openBlueprints(saved, openMemoryUrls()).read('site')
  }

  test.each(savedForms)('is the same with %s', async (_, change) => {
    const clean = await read(azuay)
    expect(clean).toHaveProperty('blueprint')
    expect(await read(change(azuay))).toEqual(clean)
  })

  test.each(['True', 'yes', 'Sí'])('takes words as a typed line does: %s', async (yes) => {
    const text = `storage:\n- id: nas\n  type: NFS\n  server: a\n  export: /a\n  shared: ${yes}\n  content: images,rootdir`
    expect(await read(text)).toMatchObject({
      blueprint: { storage: [{ type: 'nfs', shared: true, content: ['images', 'rootdir'] }] },
    })
  })

  const doubling = Array.from({ length: 9 }, (_, i) => `a${i + 1}: &a${i + 1} [${`*a${i},`.repeat(9)}]`).join('\n')
  test.each([
    ['empty', ''],
    ['empty', '# nothing\n'],
    ['curly-quotes', 'storage: [{ id: san, type: iscsi, portal: a, target: “iqn.2001-05.com.example:a” }]'],
    ['tab', azuay.replace(/^ +/gm, '\t')],
    ['encoding', Buffer.from('storage: [{ path: "/año" }]', 'latin1')],
    ['duplicate-key', 'guests: []\nguests: []'],
    ['ambiguous-number', 'guests: [{ id: 100, name: a, node: pve1, disk: "nas:1.000G" }]'],
    ['too-many-aliases', `a: &a x\nb: [${'*a,'.repeat(9000)}]`],
    ['too-many-values', `a0: &a0 x\n${doubling}`],
    ['too-many-values', `a: &a ${'x'.repeat(100_000)}\nb: [${'*a,'.repeat(1000)}]`],
    ['too-large', '#'.repeat(10_000_000)],
    ['too-deep', '['.repeat(50_000)],
    ['too-deep', 'a: '.repeat(50_000)],
  ])('is refused with its cause: %s', async (code, content) => {
    expect(await read(content)).toHaveProperty('faults.0.code', code)
  })
})

describe('quorum.yaml', () => {
  const withSecret = (secret: string) => clusterWith('').replace('s3cret', () => secret)
  const hex = Array(32).fill('AB')

  test.each(savedForms)('is the same with %s', (_, change) => {
    const path = save('quorum.yaml', change(clusterWith('poll: 5s')))
    expect(loadConfig({ path, role: 'bot', env: {} }).clusters).toEqual(load(clusterWith('poll: 5s')).clusters)
  })

  test.each([`sha256 Fingerprint=${hex.join(':')}`, hex.join(' ')])('takes the fingerprint %s', (written) => {
    expect(load(clusterWith(`tls: { fingerprints: ["${written}"] }`)).clusters[0]!.tls.fingerprints).toEqual([
      hex.join(':'),
    ])
  })

  test.each(['https://10.0.0.1:8006/#v1:0:18:4:::::::', '10.0.0.1:8006', 'https://10.0.0.1:8006/api2/json'])(
    'takes the endpoint %s',
    (written) => {
      const text = clusterWith('').replace('[https://10.0.0.1]', `\n      - ${written}`)
      expect(load(text).clusters[0]!.endpoints).toEqual(['https://10.0.0.1:8006'])
    },
  )

  test('reads a token without the BOM or the space before it, and a password as it is', () => {
    for (const secret of [`\${file:${save('token.txt', '\ufeffabc\r\n')}}`, '" abc"']) {
      expect(load(withSecret(secret)).clusters[0]!.tokens.read!.secret.reveal()).toBe('abc')
    }
    const { root } = load(clusterWith('root: { password: " “a” " }'), 'root-worker').clusters[0]!
    expect(root!.password!.reveal()).toBe(' “a” ')
  })

  test('says which part of a whole token is the secret', () => {
    expect(faultsOf(withSecret('quorum@pve!bot=abc'))).toMatchObject([{ hint: 'Write only what comes after the =.' }])
  })

  test('takes words, durations and times as a typed line does', () => {
    expect(load(withCluster('approvals: { solo: no }')).approvals.soloMs).toBeUndefined()
    const text = 'approvals: { solo: 5min }\nroles: [{ role: Admin, who: ["web:a"] }]\noncall: { quiet: 10pm – 7:00 }'
    expect(load(withCluster(text))).toMatchObject({
      approvals: { soloMs: 300_000 },
      roles: [{ role: 'admin' }],
      oncall: { quiet: { fromMinute: 1320, toMinute: 420 } },
    })
  })

  test('of 10 MB is refused with the limit', () => {
    expect(faultsOf('a: b\n'.repeat(2_000_000))).toMatchObject([{ says: 'is too large: the limit is 1024 KiB' }])
  })
})

describe('quorum.env', () => {
  const env = { QUORUM_CONFIG: join(saved, 'quorum.yaml'), SET: 'before' }

  test('adds what the environment lacks, and keeps a quoted password whole', () => {
    save('quorum.env', "\ufeffPASSWORD='ab$cd#ef'\r\nSET=file\r\n")
    expect(readEnvFiles(env, ['bot']).variables).toEqual({ PASSWORD: 'ab$cd#ef' })
  })

  test('refuses a value that a # would cut, without showing it', () => {
    save('quorum.env', 'PASSWORD=abcd#ef\n')
    const { message } = refusal(() => readEnvFiles(env, ['bot']))
    expect(message).toContain("Use single quotes: PASSWORD='…'")
    expect(message).not.toContain('abcd')
  })
})
