/**
 * The `storage download` command, which makes a node download a file to a storage. The file doesn't pass through
 * Quorum.
 *
 * The source is either a URL or the name of a container template in Proxmox's own catalog, and Proxmox has a separate
 * API call for each. For a URL, the file extension determines the content type, and with it the storages that can hold
 * the file. We prefer a shared storage, so that every node can use the file.
 *
 * workers/storage/storage-download.ts checks the URL first, because Proxmox would save even a web page as an ISO image.
 */

import { z } from 'zod'
import {
  type Checksum,
  chooseFileName,
  detectContentType,
  downloadLine,
  parseChecksum,
  parseDownloadUrl,
  supportsDiskImages,
} from '../../src/cluster/storage/download.ts'
import { type Compression, decideUnpacking, toStoredName } from '../../src/cluster/storage/packed-files.ts'
import { findVolume } from '../../src/cluster/storage/volumes.ts'
import { closestMatches } from '../../src/core/closest-matches.ts'
import { type CommonPlanContext, defineCommand, planJob } from '../../src/core/command.ts'
import { createErrorFactory } from '../../src/core/errors.ts'
import { pickOnlineNode } from '../../src/core/evidence/node-liveness.ts'
import { findNode, markOfflineStorages } from '../../src/core/guests/find.ts'
import { defineTexts } from '../../src/core/language.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { redact, toPublicUrl } from '../../src/core/redact.ts'
import { shellLine } from '../../src/core/shell.ts'
import { arg, formatSize } from '../../src/core/values/args.ts'
import { isDiskImage } from '../../src/core/values/disk-images.ts'
import type { StorageOnNode } from '../../src/proxmox/port.ts'
import storageDownload from '../../workers/storage/storage-download.ts'

/** The panel of the Proxmox web interface for each content type. */
const panels = { iso: 'ISO Images', vztmpl: 'CT Templates', import: 'Import' }

const text = defineTexts({
  en: {
    summary: 'Download an ISO image, disk image or container template to a storage',
    act: 'Download [an image]',
    args: {
      url: 'URL, or a template name from `storage templates`',
      storage: 'Target storage. Default: a shared one that supports the file',
      name: 'File name. Default: the name in the URL',
      checksum: 'Checksum of the file at the URL: md5, sha1, sha256 or sha512',
      node: 'Node that downloads it',
    },
    strings: {
      title: 'Download {name} to {storage}',
      free: 'Free space',
      file: 'File',
      sum: 'Checksum',
      packed: 'Packed',
      unpacks: '{compression}. Proxmox unpacks it. A checksum must be that of the packed file.',
      noSum:
        "No checksum given, so the file cannot be verified. To verify it, add checksum: with the value from the publisher's page.",
      plain: 'http is not encrypted: without a checksum, somebody could replace the file unnoticed.',
      clickStorage: 'Select storage {storage} under node {node}, then {panel}',
      clickUrl: 'Click "Download from URL", paste {url}, file name {name}',
      clickTemplate: 'Click "Templates", select {name}, click "Download"',
    },
    errors: {
      'bad-url': {
        says: '"{given}" is neither a URL (https:// or http://) nor a template name.',
        hint: 'storage templates',
      },
      'what-content': {
        says: 'Unknown file type: {name}. Supported are .iso, .img, .tar.gz, .tar.xz, .tar.zst, .qcow2, .raw, .vmdk and .ova.',
        hint: 'storage download {url} name:NAME.iso',
      },
      'packed-disk': {
        says: 'This disk image is packed (.{ending}), and Proxmox unpacks only ISO images.',
        hint: 'Use the URL of an unpacked image. Or unpack it yourself, and upload it in Proxmox under "Import".',
      },
      'unknown-packing': {
        says: 'Proxmox cannot unpack .{ending}, only .gz, .bz2, .zst and .lzo. No VM boots from a packed image.',
        hint: 'Use the URL of an unpacked image. Or unpack it yourself, and upload it in Proxmox.',
      },
      'unpacking-too-new': {
        says: 'Unpacking .{ending} needs Proxmox VE {needed} or newer. No VM boots from a packed image.',
        hint: 'Use the URL of an unpacked image. Or unpack it yourself, and upload it in Proxmox.',
      },
      'disk-images-too-new': {
        says: 'Downloading a disk image needs Proxmox VE 8.4 or newer.',
        hint: 'help storage download',
      },
      'bad-checksum': {
        says: 'A checksum cannot have {length} digits: md5 has 32, sha1 40, sha256 64, sha512 128.',
        hint: 'storage download {url} checksum:SUM',
      },
      'no-taker': { says: 'No available storage supports {content}.', hint: 'storage list' },
      'not-taken': {
        says: 'Storage {storage} does not support {content}, or is not available. These do: {storages}.',
        hint: 'storage download {url} storage:{first}',
      },
      'file-there': { says: '{volid} already exists.', hint: 'storage contents {storage}' },
    },
  },
  es: {
    summary: 'Descargar una imagen ISO, una imagen de disco o una plantilla de contenedor',
    act: 'Descargar [una imagen]',
    args: {
      url: 'URL, o un nombre de plantilla de `storage templates`',
      storage: 'Almacenamiento de destino. Por defecto: uno compartido que admita el archivo',
      name: 'Nombre del archivo. Por defecto: el de la URL',
      checksum: 'Suma de verificación del archivo de la URL: md5, sha1, sha256 o sha512',
      node: 'Nodo que lo descarga',
    },
    strings: {
      title: 'Descargar {name} a {storage}',
      free: 'Espacio libre',
      file: 'Archivo',
      sum: 'Suma de verificación',
      packed: 'Comprimido',
      unpacks: '{compression}. Proxmox lo descomprime. La suma de verificación debe ser la del archivo comprimido.',
      noSum:
        'No se dio una suma de verificación, así que el archivo no se puede verificar. Para verificarlo, agrega checksum: con el valor de la página de quien lo publica.',
      plain:
        'http no está cifrado: sin una suma de verificación, alguien podría reemplazar el archivo sin que se note.',
      clickStorage: 'Selecciona el almacenamiento {storage} bajo el nodo {node}, luego {panel}',
      clickUrl: 'Clic en «Download from URL», pega {url}, nombre del archivo {name}',
      clickTemplate: 'Clic en «Templates», selecciona {name}, clic en «Download»',
    },
    errors: {
      'bad-url': {
        says: '«{given}» no es una URL (https:// o http://) ni el nombre de una plantilla.',
        hint: 'storage templates',
      },
      'what-content': {
        says: 'Tipo de archivo desconocido: {name}. Se admiten .iso, .img, .tar.gz, .tar.xz, .tar.zst, .qcow2, .raw, .vmdk y .ova.',
        hint: 'storage download {url} name:NOMBRE.iso',
      },
      'packed-disk': {
        says: 'Esta imagen de disco está comprimida (.{ending}), y Proxmox solo descomprime imágenes ISO.',
        hint: 'Usa la URL de una imagen sin comprimir. O descomprímela tú y súbela en Proxmox, en «Import».',
      },
      'unknown-packing': {
        says: 'Proxmox no puede descomprimir .{ending}, solo .gz, .bz2, .zst y .lzo. Ninguna VM arranca desde una imagen comprimida.',
        hint: 'Usa la URL de una imagen sin comprimir. O descomprímela tú y súbela en Proxmox.',
      },
      'unpacking-too-new': {
        says: 'Descomprimir .{ending} requiere Proxmox VE {needed} o posterior. Ninguna VM arranca desde una imagen comprimida.',
        hint: 'Usa la URL de una imagen sin comprimir. O descomprímela tú y súbela en Proxmox.',
      },
      'disk-images-too-new': 'Descargar una imagen de disco requiere Proxmox VE 8.4 o posterior.',
      'bad-checksum': {
        says: 'Una suma de verificación no puede tener {length} dígitos: md5 tiene 32, sha1 40, sha256 64, sha512 128.',
        hint: 'storage download {url} checksum:SUMA',
      },
      'no-taker': 'Ningún almacenamiento disponible admite {content}.',
      'not-taken': 'El almacenamiento {storage} no admite {content}, o no está disponible. Estos sí: {storages}.',
      'file-there': '{volid} ya existe.',
    },
  },
})

const downloadError = createErrorFactory(text.en.errors)

export default defineCommand({
  aliases: { es: ['descargar'] },
  role: 'operator',
  risk: 'changes',
  subjects: { changes: ['file:{name?}', 'file:{url?}'], uses: ['storage:{storage}'] },
  permissions: [readPermissions.storages, readPermissions.nodes],
  args: z.object({
    url: arg.text(),
    storage: arg.storage('iso', 'vztmpl', 'import').optional(),
    name: arg.text().optional(),
    checksum: arg.text().optional(),
    node: arg.node().optional(),
  }),
  positionals: ['url'],
  text,
  phrases: {
    en: [
      '(download|get|add) {url}',
      '(download|add|get a new|I need a new) iso',
      'download (|a) (debian|ubuntu|windows) (|iso)',
      'download a (|container) template',
    ],
    es: ['descargar {url}', '(descargar|subir|bajar) una iso'],
  },
  examples: [
    {
      input:
        'storage download https://example.com/debian-13.iso checksum:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef',
      plans: 'storage-download',
    },
    { input: 'storage download debian-13-standard_13.6-1_amd64.tar.zst', plans: 'storage-download' },
    { input: 'storage download https://example.com/firewall.iso.bz2', plans: 'storage-download' },
    { input: 'storage download https://example.com/firewall.iso.xz', refuses: 'unknown-packing' },
    { input: 'storage download https://example.com/download', refuses: 'what-content' },
    { input: 'storage download ftp://example.com/a.iso', refuses: 'bad-url' },
    { input: 'storage download https://example.com/a.iso checksum:abc', refuses: 'bad-checksum' },
    { input: 'storage download https://example.com/a.iso storage:Storage', refuses: 'not-taken' },
  ],
  checkValues({ args }) {
    if (args.checksum !== undefined) requireChecksum(args.checksum, args.url)
  },
  async plan(context) {
    const { args, proxmox, cluster, translate, strings, signal, userError, services } = context
    const { labels } = strings
    const { storages, nodes } = await proxmox.resources({ signal })
    const namedNode = args.node === undefined ? undefined : findNode(nodes, args.node, cluster).name
    const onlineNode = pickOnlineNode(nodes)

    // Treat anything that isn't a URL as the name of a container template.
    const url = args.url.trim()
    // `url` may be a stand-in, which is safe to store and show. `parsedUrl` has the secret parts, and is not.
    const parsedUrl = parseDownloadUrl(await services.urls.reveal(url))
    const { name, compression }: StoredFile = parsedUrl
      ? await planStoredFile(context, parsedUrl, args.name)
      : { name: await requireTemplate(context, url, namedNode ?? onlineNode) }
    const content = parsedUrl ? detectContentType(name) : 'vztmpl'
    if (!content) throw userError('what-content', { name, url })
    const checksum = args.checksum === undefined ? undefined : requireChecksum(args.checksum, url)

    const candidates = markOfflineStorages(storages, nodes)
      .filter((storage) => storage.status === 'available' && storage.content.includes(content))
      // An ESXi storage has the content type `import` too, but it only gives access to the VMs of a VMware host.
      .filter(({ type }) => type !== 'esxi')
      .filter(({ node }) => namedNode === undefined || node === namedNode)
      .sort(compareSharedFirst)
    const { storage, node, total, used = 0 } = chooseStorage(candidates, { storage: args.storage, content, url })
    const volid = `${storage}:${content}/${name}`
    // In a pasted block, an existing file counts as done, unless the user gave a checksum, which we can't verify.
    if (await findVolume(proxmox, node, volid))
      throw userError('file-there', { volid, storage }).withMetGoal({ differsIn: ['checksum'] })

    const fields = [
      { name: translate('file'), value: volid },
      { name: 'URL', value: parsedUrl ? toPublicUrl(url) : 'download.proxmox.com' },
      { name: labels.node, value: node },
    ]
    if (total !== undefined) fields.push({ name: translate('free'), value: formatSize(total - used) })
    if (compression) fields.push({ name: translate('packed'), value: translate('unpacks', { compression }) })
    if (checksum) fields.push({ name: translate('sum'), value: `${checksum.algorithm} ${checksum.sum}` })

    const warnings: string[] = []
    if (parsedUrl && !checksum) {
      warnings.push(translate('noSum'))
      if (parsedUrl.protocol === 'http:') warnings.push(translate('plain'))
    }

    const from = parsedUrl ? { url } : { template: name }
    return planJob(storageDownload.job({ node, storage, content, name, checksum, compression, from }), {
      title: translate('title', { name, storage }),
      node,
      defaults: { storage, node },
      fields,
      warnings,
      // The worker reports that the file is unverified.
      transientWarnings: [translate('noSum')],
      explain: {
        shell: [
          parsedUrl
            ? downloadLine({ node, storage, content, name, url, checksum, compression })
            : shellLine`pveam download ${storage} ${name}`,
        ],
        clicks: [
          translate('clickStorage', { storage, node, panel: panels[content] }),
          parsedUrl ? translate('clickUrl', { url: redact(url), name }) : translate('clickTemplate', { name }),
        ],
      },
      state: { volid },
    })
  },
})

interface StoredFile {
  name: string
  /** Set if Proxmox has to unpack the download. */
  compression?: Compression
}

/**
 * Returns the name under which a URL's file will be stored, and how Proxmox has to unpack it.
 * @throws UserError if this version of Proxmox can't turn the download into a usable file
 */
async function planStoredFile(
  { proxmox }: CommonPlanContext,
  url: URL,
  typedName: string | undefined,
): Promise<StoredFile> {
  const { version } = await proxmox.capabilities()
  const fileName = chooseFileName(url, typedName)
  const name = toStoredName(fileName)

  const unpacking = decideUnpacking(url, fileName, version)
  switch (unpacking.kind) {
    case 'not-packed':
      if (isDiskImage(name) && !supportsDiskImages(version)) throw downloadError('disk-images-too-new')
      return { name }
    case 'unpacked':
      return { name, compression: unpacking.compression }
    case 'needs-newer-version':
      throw downloadError('unpacking-too-new', { ending: unpacking.ending, needed: unpacking.needed })
    case 'packed-disk':
      throw downloadError('packed-disk', { ending: unpacking.ending })
    case 'unknown-packing':
      throw downloadError('unknown-packing', { ending: unpacking.ending })
  }
}

/**
 * Returns `name` if Proxmox offers a container template with that name.
 * @throws UserError `bad-url` otherwise
 */
async function requireTemplate(
  { proxmox, signal }: CommonPlanContext,
  name: string,
  node: string | undefined,
): Promise<string> {
  const looksLikeUrl = /[:/\s]/.test(name)
  if (looksLikeUrl || node === undefined) throw downloadError('bad-url', { given: name.slice(0, 80) })

  const offered = (await proxmox.appliances(node, { signal })).map(({ template }) => template)
  if (offered.includes(name)) return name

  const similar = closestMatches(name, offered)
  throw downloadError('bad-url', { given: similar.length > 0 ? `${name} (${similar.join(', ')}?)` : name.slice(0, 80) })
}

function requireChecksum(typed: string, url: string): Checksum {
  const checksum = parseChecksum(typed)
  if (!checksum) throw downloadError('bad-checksum', { length: typed.length, url })
  return checksum
}

const compareSharedFirst = (a: StorageOnNode, b: StorageOnNode): number =>
  Number(b.shared) - Number(a.shared) || a.storage.localeCompare(b.storage)

/** Returns the storage that the user specified, or else the first candidate. Throws if there is no such candidate. */
function chooseStorage(
  candidates: readonly StorageOnNode[],
  { storage, content, url }: { storage: string | undefined; content: string; url: string },
): StorageOnNode {
  const [first] = candidates
  if (!first) throw downloadError('no-taker', { content })
  if (storage === undefined) return first

  const named = candidates.find((candidate) => candidate.storage.toLowerCase() === storage.toLowerCase())
  if (named) return named

  const storages = [...new Set(candidates.map((candidate) => candidate.storage))].join(', ')
  throw downloadError('not-taken', { storage, content, storages, first: first.storage, url })
}
