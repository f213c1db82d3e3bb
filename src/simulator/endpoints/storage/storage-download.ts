/**
 * `download-url` and `upload`. Nothing is really downloaded: the size depends on the URL only. To test errors: a host in
 * `.invalid` cannot be resolved, one in 127.0.0.0/8 refuses the connection, a path with `404` is not found, and a checksum of
 * one repeated digit does not match. A URL with `notimage` is no qcow2 image.
 */
import { badParams, fail } from '../../fault.ts'
import type { Backing, StorageEntry } from '../../model/storages.ts'
import { sha1Hex } from '../../random.ts'
import type { Context, Json, Routes } from '../../router.ts'
import { MIB } from '../../sizes.ts'
import { logTime, type TaskHandle } from '../../tasks.ts'
import { activate, storageHere } from './storage-access.ts'
import { layoutOf, parseVolumeName, volumePath } from './storage-types.ts'
import { freeOn } from './storage-volumes.ts'

/** A line of wget's `--progress=dot:giga`: 32 dots of one MiB. */
const LINE = 32 * MIB
const BYTES_PER_SECOND = 110 * MIB

export interface Incoming {
  entry: StorageEntry
  backing: Backing
  name: string
  path: string
}

function incoming(ctx: Context): Incoming {
  return incomingFile(ctx, ctx.str('content'), ctx.optStr('filename') ?? ctx.upload?.filename ?? '')
}

/** Throws if the storage does not accept such a file. */
export function incomingFile(ctx: Context, content: string, filename: string): Incoming {
  const storage = ctx.str('storage')
  const entry = storageHere(ctx, storage)
  if (layoutOf(entry) !== 'file') throw badParams({ storage: `can't upload to storage type '${entry.type}'` })
  if (!entry.content.includes(content)) {
    throw badParams({ storage: `storage '${storage}' does not support '${content}' content` })
  }
  const name = `${content}/${normalized(filename)}`
  checkExtension(entry, name)
  return { entry, backing: activate(ctx, entry), name, path: volumePath(entry, name) }
}

/** Without the path that some browsers send, and with `_` for characters that are not allowed. */
const normalized = (filename: string) => filename.replace(/^.*[/\\]/, '').replace(/[^-a-zA-Z0-9_.]/g, '_')

function checkExtension(entry: StorageEntry, name: string) {
  try {
    parseVolumeName(entry, name)
  } catch {
    throw badParams({
      filename: name.startsWith('import/') ? 'invalid filename or wrong extension' : 'wrong file extension',
    })
  }
}

function download(ctx: Context): Json {
  const { storage, content } = storageHere(ctx, ctx.str('storage'))
  if (!content.includes(ctx.str('content')))
    throw fail(`storage '${storage}' is not configured for content-type '${ctx.str('content')}'`)
  const file = incoming(ctx)
  const url = ctx.str('url')
  if (!file.backing.volumes.some((volume) => volume.name === file.name))
    return startDownload(ctx, file, url, ctx.optStr('checksum'))
  return ctx.task('download', taskIdOf(file), async (task) => {
    task.log(`downloading ${url} to ${file.path}`)
    throw fail(`refusing to override existing file '${file.path}'`)
  })
}

const taskIdOf = ({ name }: Incoming): string => name.slice(name.indexOf('/') + 1)

/** The task that downloads a file. It replaces an existing one. */
export function startDownload(ctx: Context, file: Incoming, url: string, checksum: string | undefined): Json {
  return ctx.task('download', taskIdOf(file), async (task) => {
    task.log(`downloading ${url} to ${file.path}`)
    const size = sizeOf(url)
    await fetchFile(ctx, task, file, url, size)
    if (checksum !== undefined) await compare(task, checksum)
    if (file.name.endsWith('.qcow2') && url.includes('notimage')) {
      throw fail(
        `failed to verify file: qemu-img: Could not open '${temporaryPath(file, task)}': Image is not in qcow2 format`,
      )
    }
    store(ctx, file, size)
    task.log(`download of '${url}' to '${file.path}' finished`)
  })
}

const temporaryPath = ({ path }: Incoming, { upid }: TaskHandle): string =>
  `${path}.tmp_dwnl.${Number.parseInt(upid.split(':')[2] ?? '0', 16)}`

/** 64 MiB to about 2 GiB. */
const sizeOf = (url: string) => 64 * MIB + (Number.parseInt(sha1Hex(url).slice(0, 8), 16) % (2 * 1024 * MIB))

async function fetchFile(ctx: Context, task: TaskHandle, file: Incoming, url: string, size: number) {
  const { hostname, port, protocol, pathname } = new URL(url)
  const at = port === '' ? (protocol === 'https:' ? '443' : '80') : port
  const stamp = () => logTime(task.node, ctx.sim.clock.now())
  task.log(`--${stamp()}--  ${url}`)
  await task.sleep(0.4)
  if (hostname.endsWith('.invalid')) {
    task.log(`Resolving ${hostname} (${hostname})... failed: Name or service not known.`)
    task.log(`wget: unable to resolve host address '${hostname}'`)
    throw fail('download failed: exit code 4')
  }
  if (/^(127\.|localhost$)/.test(hostname)) {
    task.log(`Connecting to ${hostname}:${at}... failed: Connection refused.`)
    throw fail('download failed: exit code 4')
  }
  task.log(`Connecting to ${hostname} (${hostname})|:${at}... connected.`)
  if (pathname.includes('404')) {
    task.log('HTTP request sent, awaiting response... 404 Not Found')
    task.log(`${stamp()} ERROR 404: Not Found.`)
    throw fail('download failed: exit code 8')
  }
  task.log('HTTP request sent, awaiting response... 200 OK')
  task.log(`Length: ${size} (${Math.round(size / MIB)}M) [application/octet-stream]`)
  const temporary = temporaryPath(file, task)
  task.log(`Saving to: '${temporary}'`)
  await receive(task, file, size)
  task.log(`${stamp()} (${Math.round(BYTES_PER_SECOND / 1e6)} MB/s) - '${temporary}' saved [${size}/${size}]`)
}

async function receive(task: TaskHandle, { backing }: Incoming, size: number) {
  for (let done = 0; done < size; done += LINE) {
    const part = Math.min(LINE, size - done)
    await task.sleep(part / BYTES_PER_SECOND)
    if (freeOn(backing) < done + part) {
      task.log('Cannot write: No space left on device')
      throw fail('download failed: exit code 3')
    }
    const percent = Math.floor(((done + part) / size) * 100)
    const left = Math.round((size - done - part) / BYTES_PER_SECOND)
    const offset = `${Math.round(done / 1024)}K`.padStart(6)
    task.log(`${offset} ........ ........ ........ ........ ${String(percent).padStart(2)}%  110M ${left}s`)
    task.progress(percent)
  }
}

async function compare(task: TaskHandle, expected: string) {
  await task.sleep(1)
  if (!/^(.)\1*$/.test(expected)) return task.log('calculating checksum...OK, checksum verified')
  throw fail(`checksum mismatch: got '${sha1Hex(expected)}' != expect '${expected}'`)
}

function store(ctx: Context, { entry, backing, name }: Incoming, size: number) {
  const { content, format } = parseVolumeName(entry, name)
  const ctime = Math.floor(ctx.sim.clock.now())
  backing.volumes = [...backing.volumes.filter((old) => old.name !== name), { name, content, format, size, ctime }]
}

function upload(ctx: Context): Json {
  const file = incoming(ctx)
  const temporary = ctx.optStr('tmpfilename') ?? `/var/tmp/pveupload-${ctx.sim.random.hex(32)}`
  const size = ctx.upload?.size ?? 0
  const checksum = ctx.optStr('checksum')
  return ctx.task('imgcopy', '', async (task) => {
    task.log(`starting file import from: ${temporary}`)
    if (checksum !== undefined) await compare(task, checksum)
    task.log(`target node: ${task.node.name}`)
    task.log(`target file: ${file.path}`)
    task.log(`file size is: ${size}`)
    task.log(`command: cp -- ${temporary} ${file.path}`)
    await task.sleep(0.2 + size / (4 * BYTES_PER_SECOND))
    if (freeOn(file.backing) < size) {
      throw fail(`import failed: cp: error writing '${file.path}': No space left on device`)
    }
    store(ctx, file, size)
    task.log('finished file import successfully')
  })
}

/** Proxmox sends a HEAD request. Here the URL decides whether it is a page or a file. */
function urlMetadata(ctx: Context): Json {
  const url = ctx.str('url')
  const { hostname, pathname } = new URL(url)
  if (hostname.endsWith('.invalid')) throw fail(`Can't connect to ${hostname}:443 (Name or service not known)`)
  if (pathname.includes('404')) throw fail(`invalid server response: '404 Not Found'`)
  const isPage = /\.html?$|\/$/.test(pathname) || pathname.includes('page')
  const filename = pathname.split('/').at(-1) ?? ''
  if (isPage) return { filename, mimetype: 'text/html', size: 18_423 }
  return { filename, mimetype: 'application/octet-stream', size: sizeOf(url) }
}

export const routes: Routes = {
  'GET /nodes/{node}/query-url-metadata': urlMetadata,
  'POST /nodes/{node}/storage/{storage}/download-url': download,
  'POST /nodes/{node}/storage/{storage}/upload': upload,
}
