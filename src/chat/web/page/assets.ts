/**
 * Collects the static files of the web chat's page. Unlike the rest of this folder, this module runs on the server.
 *
 * There is no bundler. The browser loads the compiled modules individually, and finds Preact and htm through an import
 * map. We read the files into memory once, leaving out the modules of disabled features. Server settings are passed to
 * the page as `data-` attributes on `<html>`.
 */
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

interface Asset {
  body: Buffer
  /** The Content-Type to serve it with. */
  type: string
}

/**
 * Whether the built-in course is enabled. `class` means that the server runs `quorum class`, which has only the course.
 */
export type CourseKind = 'off' | 'on' | 'class'

/** Which cluster the side panel shows outside the course: none, the lab's simulated one, or the real ones. */
export type ClusterKind = 'none' | 'lab' | 'real'

/** The modules in `src/core/` that the page imports, served as `/core/NAME`. They have no runtime imports. */
const coreScripts = [
  'cards/message-links.js',
  'cards/replies.js',
  'cards/shown-error.js',
  'job-id.js',
  'message.js',
  'table.js',
]

/** The stylesheets that are served together as `/page.css`. Later ones override earlier ones. */
const pageStyles = ['base.css', 'card.css', 'form.css', 'page.css']

const courseStyles = ['course/lesson.css', 'course/teacher.css']

const moduleFolder = dirname(fileURLToPath(import.meta.url))
const root = findPackageRoot(moduleFolder)
const sourceFolder = join(root, 'src/chat/web/page')
const compiledFolder = join(root, 'dist/src/chat/web/page')
const indexHtml = readFileSync(join(sourceFolder, 'index.html'), 'utf8')

/**
 * Restricts the page to files from this server. It forbids `eval`, inline scripts other than those in `index.html`, and
 * turning strings into HTML (Trusted Types).
 */
export const contentSecurityPolicy = [
  "default-src 'none'",
  `script-src 'self' ${hashInlineScripts(indexHtml).join(' ')}`,
  "style-src 'self'",
  "img-src 'self' data:",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
].join('; ')

/**
 * Returns all of the page's files, keyed by URL path. With `signIn: 'link'`, the page has no user selector and doesn't
 * send a `user`, because the session identifies the user.
 * @throws Error if the scripts haven't been built
 */
export function pageAssets({
  signIn = 'none',
  course = 'off',
  cluster = 'none',
}: {
  signIn?: 'none' | 'link'
  course?: CourseKind
  cluster?: ClusterKind
} = {}): Map<string, Asset> {
  // Write the server's settings and the course's stylesheets into `index.html`.
  const settings = `data-sign-in="${signIn}" data-course="${course}" data-cluster="${cluster}"`
  const styles = course === 'off' ? [] : courseStyles
  const links = styles.map((name) => `<link rel="stylesheet" href="./page/${name}">`).join('')
  const html = indexHtml
    .replace('<html lang="en">', `<html lang="en" ${settings}>`)
    .replace('</head>', `${links}</head>`)
  const hasPanel = cluster !== 'none' || course !== 'off'
  const assets = new Map<string, Asset>([
    ['/', { body: Buffer.from(html), type: 'text/html; charset=utf-8' }],
    ['/page.css', readStyles(pageStyles)],
    ['/page/icon.svg', readAsset(join(sourceFolder, 'icon.svg'), 'image/svg+xml')],
  ])
  for (const name of styles) assets.set(`/page/${name}`, readStyles([name]))

  // Add the scripts: the page's own (for enabled features only), those it imports from `core/`, and the libraries.
  const usedScripts = listScripts()
    .filter((name) => course !== 'off' || !name.startsWith('course/'))
    .filter((name) => signIn === 'link' || name !== 'session-parts.js')
    .filter((name) => hasPanel || !name.startsWith('cluster/'))
  for (const name of usedScripts)
    assets.set(`/page/${name}`, withServedCorePaths(withoutComments(readScript(join(compiledFolder, name)))))
  for (const name of coreScripts)
    assets.set(`/core/${name}`, withoutComments(readScript(join(root, 'dist/src/core', name))))
  for (const [name, path] of listVendorScripts()) assets.set(`/vendor/${name}`, readScript(path))
  return assets
}

/** Lists the page's compiled scripts. It scans the source folder, so that stale files in `dist/` aren't served. */
function listScripts(): string[] {
  return readdirSync(sourceFolder, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts') && name !== 'assets.ts')
    .map((name) => name.replace(/\.ts$/, '.js'))
}

function listVendorScripts(): [string, string][] {
  const { resolve } = createRequire(import.meta.url)
  return [
    ['preact.js', resolve('preact')],
    ['hooks.js', resolve('preact/hooks')],
    ['htm.js', join(dirname(resolve('htm')), 'htm.mjs')],
  ]
}

function readScript(path: string): Asset {
  if (!existsSync(path)) throw new Error(`${path} is missing: run \`npm run build\` first.`)
  const code = readFileSync(path, 'utf8').replace(/\n\/\/# sourceMappingURL=.*\s*$/, '\n')
  return { body: Buffer.from(code), type: 'text/javascript; charset=utf-8' }
}

/** Strips whole-line comments and indentation to make the script smaller. */
function withoutComments({ body, type }: Asset): Asset {
  const code = body.toString().replace(/^[ \t]*(?:\/\*\*[\s\S]*?\*\/|\/\/.*)\n/gm, '')
  return { body: Buffer.from(code.replace(/^[ \t]+/gm, '')), type }
}

/**
 * Rewrites imports of `core/` to go up two fewer folders, because `src/chat/web/page/` is served as `/page/`. Otherwise
 * they would point outside the subpath under which a proxy serves the chat.
 */
function withServedCorePaths({ body, type }: Asset): Asset {
  return { body: Buffer.from(body.toString().replaceAll('../../../core/', '../core/')), type }
}

function readStyles(names: string[]): Asset {
  const body = Buffer.concat(names.map((name) => readFileSync(join(sourceFolder, name))))
  return { body, type: 'text/css; charset=utf-8' }
}

function readAsset(path: string, type: string): Asset {
  return { body: readFileSync(path), type }
}

function hashInlineScripts(html: string): string[] {
  const scripts = [...html.matchAll(/<script[^>]*>([^<]+)<\/script>/g)]
  return scripts.map(([, code = '']) => `'sha256-${createHash('sha256').update(code).digest('base64')}'`)
}

function findPackageRoot(from: string): string {
  return existsSync(join(from, 'package.json')) ? from : findPackageRoot(dirname(from))
}
