import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, test } from 'vitest'
import { generatedDocs } from '../../src/app/cli/docs.ts'
import { createProgram } from '../../src/app/cli/program.ts'
import { loadCatalogue, strings } from '../../src/app/runtime.ts'

const root = fileURLToPath(new URL('../../', import.meta.url))

const read = (path: string) => readFileSync(join(root, path), 'utf8')
const exists = (path: string) => existsSync(join(root, path))

function listFiles(folder: string, ending: RegExp): string[] {
  const paths = readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
  return paths.filter((path) => ending.test(path)).map((path) => join(folder, path))
}

/** Lists the first group of each match. */
const findAll = (text: string, pattern: RegExp) => [...text.matchAll(pattern)].map(([, found]) => found!)

const readProse = (page: string) => read(page).replace(/^ *```[\s\S]*?^ *```$/gm, '')

/** Lists the anchors that GitHub gives to the headings of a page. */
function listAnchors(page: string): string[] {
  const headings = findAll(readProse(page), /^#+ (.+)$/gm)
  return headings.map((heading) =>
    heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  )
}

function isLinkBroken(page: string, link: string): boolean {
  const [path, anchor] = link.split('#')
  const target = path ? join(dirname(page), path) : page
  if (!exists(target)) return true
  return anchor !== undefined && !listAnchors(target).includes(anchor)
}

const manual = ['README.md', 'CONTRIBUTING.md', ...listFiles('docs', /\.md$/)]
const sources = ['src', 'commands', 'workers'].flatMap((folder) => listFiles(folder, /\.(?:ts|mjs)$/))

test('the command reference in docs/ says what the commands say; `npm run docs` writes it anew', async () => {
  for (const [name, text] of generatedDocs(await loadCatalogue(), strings)) {
    expect(read(`docs/${name}`), `docs/${name}`).toBe(text)
  }
})

describe('links', () => {
  test('every relative link, picture and anchor of a page exists', () => {
    const broken = [...manual, 'CHANGELOG.md'].flatMap((page) =>
      findAll(readProse(page), /(?:\]\(|<img src=")(?!https?:)([^)"]+)/g)
        .filter((link) => isLinkBroken(page, link))
        .map((link) => `${page}: ${link}`),
    )
    expect(broken).toEqual([])
  })

  test('every page that the product names exists', () => {
    const files = [...sources, ...listFiles('examples', /\.(?:yaml|service)$/), 'Dockerfile', 'compose.yaml']
    const missing = files.flatMap((file) =>
      findAll(read(file), /(?<![\w-])(docs\/[\w/.-]+\.md)/g)
        .filter((page) => !exists(page))
        .map((page) => `${file}: ${page}`),
    )
    expect(missing).toEqual([])
  })

  test('every source path that a page names exists', () => {
    // A path with a capital letter or a star is a pattern, such as workers/TOPIC/KIND.ts.
    const missing = manual.flatMap((page) =>
      findAll(read(page), /[`\s]((?:src|commands|workers|test|examples)\/[a-z\d/.-]*)(?=[`\s])/g)
        .filter((path) => !exists(path))
        .map((path) => `${page}: ${path}`),
    )
    expect(missing).toEqual([])
  })

  test('every file that a page for developers names without its folder exists', () => {
    const files = [...sources, ...listFiles('test', /\.ts$/)]
    const missing = listFiles('docs/develop', /\.md$/).flatMap((page) =>
      findAll(read(page), /`([a-z\d/.-]+\.ts)`/g)
        .filter((name) => !files.some((file) => `/${file}`.endsWith(`/${name}`)))
        .map((name) => `${page}: ${name}`),
    )
    expect(missing).toEqual([])
  })
})

describe('the reference', () => {
  test('has every subcommand of quorum', () => {
    const program = createProgram()
    const names = program
      .createHelp()
      .visibleCommands(program)
      .map((command) => command.name())
    const documented = findAll(read('docs/reference/cli.md'), /^\| `quorum ([a-z-]+)/gm)
    expect(new Set(documented)).toEqual(new Set(names))
  })

  test('has every route', () => {
    const routes = sources.flatMap((file) => {
      const base = file.startsWith('src/simulator/control') ? '/api/lab' : ''
      const isOurServer = base !== '' || !file.startsWith('src/simulator/')
      const calls = isOurServer ? [...read(file).matchAll(/\bapp\.(get|post|put|delete)\(\s*'(\/[^'*]+)'/g)] : []
      return calls.map(([, method, path]) => `${method!.toUpperCase()} ${base}${path}`)
    })
    const page = read('docs/reference/http.md')

    expect(routes).toEqual(expect.arrayContaining(['GET /healthz', 'POST /api/messages', 'POST /api/lab/clock']))
    expect(routes.filter((route) => !page.includes(`\`${route}\``))).toEqual([])
  })

  test('has every metric', () => {
    const metrics = sources.flatMap((file) => findAll(read(file), /# TYPE (quorum_\w+)/g))
    const documented = findAll(read('docs/reference/http.md'), /^\| `(quorum_\w+)`/gm)
    expect(new Set(documented)).toEqual(new Set(metrics))
  })
})
