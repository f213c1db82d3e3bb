/** The texts, phrases and examples of `storage download`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Download an ISO image, disk image or container template to a storage',
    act: 'Download [an image]',
    aliases: [],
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
    aliases: ['descargar'],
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

export const phrases: Phrases = {
  en: [
    '(download|get|add) {url}',
    '(download|add|get a new|I need a new) iso',
    'download (|a) (debian|ubuntu|windows) (|iso)',
    'download a (|container) template',
  ],
  es: ['descargar {url}', '(descargar|subir|bajar) una iso'],
}

export const examples: Example[] = [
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
]
