/**
 * Simulates the `aplinfo` endpoints, which list and download the container templates that Proxmox offers. The list is
 * the one from the day on which we recorded a real cluster's responses.
 */
import { createHash } from 'node:crypto'
import { badParams } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import type { Context, Routes } from '../../requests/router.ts'
import { incomingFile, startDownload } from '../storage/storage-download.ts'

export const routes: Routes = {
  'GET /nodes/{node}/aplinfo': listTemplates,
  'POST /nodes/{node}/aplinfo': download,
}

/** One image per line, separated by spaces: operating system, release, date and an optional variant. */
const IMAGES = `
almalinux 10 20250930
almalinux 9 20240911
alpine 3.22 20250617
alpine 3.23 20260116
alpine 3.24 20260714
centos 10-stream 20260713
centos 9-stream 20240828
fedora 43 20260115
fedora 44 20260713
gentoo current 20250508 openrc
openeuler 25.03 20250507
opensuse 15.6 20240910
opensuse 16.0 20260116
rockylinux 10 20251001
rockylinux 9 20240912`

/** One template per line, separated by `|`: file name, operating system, headline, description and an optional URL. */
const STANDARD_TEMPLATES = `
archlinux-base_20260420-1_amd64.tar.zst|archlinux|ArchLinux base image.|ArchLinux template with the 'base' group and the 'openssh' package installed.|https://www.archlinux.org
debian-12-standard_12.12-1_amd64.tar.zst|debian-12|Debian 12 Bookworm (standard)|A small Debian Bookworm system including all standard packages.
debian-13-standard_13.6-1_amd64.tar.zst|debian-13|Debian 13 Trixie (standard)|A small Debian Trixie system including all standard packages.
devuan-5.0-standard_5.0_amd64.tar.gz|devuan-5.0|Devuan 5 (standard)|A small Devuan Daedalus system including a minimal set of essential packages.|https://devuan.org
proxmox-mail-gateway-8.2-standard_8.2-1_amd64.tar.zst|debian-12|Proxmox Mail Gateway 8.2|A full featured mail proxy for spam and virus filtering, optimized for container environment.|https://www.proxmox.com/en/proxmox-mail-gateway/overview
proxmox-mail-gateway-9.1-standard_9.1-1_amd64.tar.zst|debian-13|Proxmox Mail Gateway 9.1|A full featured mail proxy for spam and virus filtering, optimized for container environment.|https://www.proxmox.com/en/proxmox-mail-gateway/overview
ubuntu-22.04-standard_22.04-1_amd64.tar.zst|ubuntu-22.04|Ubuntu 22.04 Jammy (standard)|A small Ubuntu 22.04 Jammy Jellyfish system including all standard packages.
ubuntu-24.04-standard_24.04-2_amd64.tar.zst|ubuntu-24.04|Ubuntu 24.04 Noble (standard)|A small Ubuntu 24.04 Noble Numbat system including all standard packages.
ubuntu-25.04-standard_25.04-1.1_amd64.tar.zst|ubuntu-25.04|Ubuntu 25.04 Plucky (standard)|A small Ubuntu 25.04 Plucky Puffin system including all standard packages.
ubuntu-26.04-standard_26.04-1_amd64.tar.zst|ubuntu-26.04|Ubuntu 26.04 Resolute (standard)|A small Ubuntu 26.04 Resolute Raccoon system including all standard packages.`

const DEFAULT_PAGE = 'https://pve.proxmox.com/wiki/Linux_Container#pct_supported_distributions'
const SOURCE = 'http://download.proxmox.com/images'

/** Makes up a checksum by hashing `text`, since the simulator doesn't download any files. */
const checksum = (algorithm: 'md5' | 'sha512', text: string) => createHash(algorithm).update(text).digest('hex')

function parseImageRow(row: string) {
  const [os = '', release = '', version = '', kind = 'default'] = row.split(' ')
  const headline = `LXC ${kind} image for ${os} ${release} (${version})`
  return describeTemplate(
    `${os}-${release}-${kind}_${version}_amd64.tar.xz`,
    os,
    headline,
    '',
    'https://linuxcontainers.org',
  )
}

function describeTemplate(
  template: string,
  os: string,
  headline: string,
  description: string,
  infopage = DEFAULT_PAGE,
) {
  const [name = '', version = ''] = template.split('_')
  const section = name.startsWith('proxmox-mail') ? 'mail' : 'system'
  return {
    template,
    package: name,
    // Drop a suffix after the revision: `25.04-1.1` becomes `25.04-1`.
    version: version.replace(/(-\d+)\.\d+$/, '$1'),
    os,
    section,
    headline,
    description,
    infopage,
    type: 'lxc',
    architecture: 'amd64',
    source: SOURCE,
    location: `${SOURCE}/${section}/${template}`,
    maintainer: 'Proxmox Support Team <support@proxmox.com>',
    md5sum: checksum('md5', template),
    sha512sum: checksum('sha512', template),
  }
}

function listTemplates() {
  const standard = STANDARD_TEMPLATES.trim()
    .split('\n')
    .map((row) => describeTemplate(...(row.split('|') as Parameters<typeof describeTemplate>)))
  const images = IMAGES.trim().split('\n').map(parseImageRow)
  return [...images, ...standard]
}

function download(ctx: Context): Json {
  const found = listTemplates().find(({ template }) => template === ctx.str('template'))
  if (!found) throw badParams({ template: 'no such template' })
  return startDownload(ctx, incomingFile(ctx, 'vztmpl', found.template), found.location, found.sha512sum)
}
