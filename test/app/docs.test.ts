import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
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

const listHeadings = (page: string) => findAll(readProse(page), /^#+ (.+)$/gm)
const listLinks = (page: string) => findAll(readProse(page), /(?:\]\(|<img src=")(?!https?:)([^)"]+)/g)
const listLinkedFiles = (page: string) => listLinks(page).map((link) => join(dirname(page), link.split('#')[0]!))

/** Lists the anchors that GitHub gives to the headings of a page. */
function listAnchors(page: string): string[] {
  return listHeadings(page).map((heading) =>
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

const manual = ['README.md', 'CONTRIBUTING.md', 'SECURITY.md', ...listFiles('docs', /\.md$/)]
const sources = ['src', 'commands', 'workers'].flatMap((folder) => listFiles(folder, /\.(?:ts|mjs)$/))

const translatedPages = [...listFiles('docs/guide', /\.md$/), 'docs/reference/limits.md', 'docs/reference/commands.md']
const spanishPages = listFiles('docs/es', /\.md$/)
const twinOf = (page: string) => `docs/es/${basename(page)}`

const yamlFiles = ['src', 'examples'].flatMap((folder) => listFiles(folder, /\.yaml$/))
const citingFiles = [
  ...sources,
  ...yamlFiles,
  ...listFiles('test', /\.ts$/),
  ...listFiles('examples', /\.service$/),
  'Dockerfile',
  'compose.yaml',
]

const listCitations = (text: string) => findAll(text, /(?<![\w-])(docs\/[\w/.-]+\.md(?:#[\p{L}\d_-]+)?)/gu)

/** A title in quotes follows its page within the sentence, or stands before "in" and the page. */
const sectionPatterns = [
  /(?<page>docs\/[\w/-]+\.md)`?[\p{L} ,:(]{0,40}["«“](?<title>\p{Lu}[^"»”\n]*)["»”]/gu,
  /["«“](?<title>\p{Lu}[^"»”\n]*)["»”] (?:in|of|en|de) `?(?<page>docs\/[\w/-]+\.md)/gu,
]

function listCitedSections(file: string): { page: string; title: string }[] {
  const text = read(file)
  if (!text.includes('docs/')) return []

  const unwrapped = text.replace(/\n *(?:\*|\/\/|#) /g, ' ')
  const matches = sectionPatterns.flatMap((pattern) => [...unwrapped.matchAll(pattern)])
  return matches.map(({ groups }) => ({ page: groups!.page!, title: groups!.title! }))
}

/**
 * Finds Spanish texts by their indentation: all that stands below the key `es`, or in a constant such as `impactEs`.
 */
const listSpanishTexts = (file: string): string[] =>
  read(file).match(/^( *)(?:es:|(?:export )?const (?:es|\w+Es)\b).*(?:\n+\1 .*)*/gm) ?? []

function describeStructure(page: string) {
  return {
    headingLevels: findAll(readProse(page), /^(#+) /gm),
    codeFences: findAll(read(page), /^ *(```)/gm).length,
    tables: findAll(readProse(page), /^ *(\|[ :]*--)/gm).length,
  }
}

test('the command reference in docs/ says what the commands say; `npm run docs` writes it anew', async () => {
  for (const [name, text] of generatedDocs(await loadCatalogue(), strings)) {
    expect(read(`docs/${name}`), `docs/${name}`).toBe(text)
  }
})

describe('links', () => {
  test('every relative link, picture and anchor of a page exists', () => {
    const broken = [...manual, 'CHANGELOG.md'].flatMap((page) =>
      listLinks(page)
        .filter((link) => isLinkBroken(page, link))
        .map((link) => `${page}: ${link}`),
    )
    expect(broken).toEqual([])
  })

  test('every page and anchor that code, tests, examples or lessons cite exists', () => {
    const missing = citingFiles.flatMap((file) =>
      listCitations(read(file))
        .filter((link) => isLinkBroken('README.md', link))
        .map((link) => `${file}: ${link}`),
    )
    expect(missing).toEqual([])
  })

  test('every section that they cite by its title exists', () => {
    const cited = citingFiles.flatMap((file) => listCitedSections(file).map((section) => ({ file, ...section })))

    expect(cited.map(({ title }) => title)).toEqual(expect.arrayContaining(['Reused VMIDs', 'The life of a job']))
    expect(cited.filter(({ page, title }) => !exists(page) || !listHeadings(page).includes(title))).toEqual([])
  })

  test.each([
    ['README.md', [...manual.filter((page) => !spanishPages.includes(page)), 'CHANGELOG.md', 'docs/es/README.md']],
    ['docs/es/README.md', spanishPages],
  ])('%s links to every page of its language', (readme, pages) => {
    const linked = [readme, ...listLinkedFiles(readme)]
    expect(pages.filter((page) => !linked.includes(page))).toEqual([])
  })

  test('every picture is shown on a page', () => {
    const linked = manual.flatMap(listLinkedFiles)
    expect(listFiles('docs/images', /\.\w+$/).filter((picture) => !linked.includes(picture))).toEqual([])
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

describe('Spanish', () => {
  test.each(translatedPages)('%s has a twin with the same headings, code blocks and tables', (page) => {
    expect(describeStructure(twinOf(page))).toEqual(describeStructure(page))
  })

  test('every page but the README is a twin', () => {
    expect(new Set(spanishPages)).toEqual(new Set(['docs/es/README.md', ...translatedPages.map(twinOf)]))
  })

  test('a page links to no English page that has a twin, except to its own original', () => {
    const english = spanishPages.flatMap((page) =>
      listLinkedFiles(page)
        .filter((target) => translatedPages.includes(target) && twinOf(target) !== page)
        .map((target) => `${page}: ${target}`),
    )
    expect(english).toEqual([])
  })

  test('a text of the product cites no English page that has a twin', () => {
    const cited = [...sources, ...yamlFiles].flatMap(listSpanishTexts).flatMap(listCitations)

    expect(cited).toEqual(
      expect.arrayContaining(['docs/es/slack.md', 'docs/es/power.md', 'docs/es/cluster.md', 'docs/es/teaching.md']),
    )
    expect(cited.filter((link) => translatedPages.some((page) => link.startsWith(page)))).toEqual([])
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
