/**
 * Builds a bootable 44 KiB ISO image, so that the acceptance test doesn't have to download one.
 *
 * The image contains a tiny program that prints a line, sleeps, and powers the VM off when the ACPI power button is
 * pressed. A VM without an operating system ignores that button. So a clean shutdown proves that the VM has booted, and
 * a node that is shut down in a drill doesn't have to wait for the VM.
 */

const sectorBytes = 2048

/**
 * The sector number of each part. ISO 9660 requires 16 for `volume`, and El Torito (its extension for booting) requires
 * 17 for `bootRecord`.
 */
const sectors = { volume: 16, bootRecord: 17, terminator: 18, rootFolder: 19, bootCatalog: 20, program: 21, end: 22 }

/** Real-mode x86 machine code, in hex. QEMU's BIOS puts the ACPI registers at port 0x600. */
const enablePowerButton = 'ba0206 b80001 ef' // out 0x602, 0x100

const powerOffOnButton = [
  'fb f4', // Sleep until the timer ticks: sti, hlt
  'ba0006 ed', // Read the events: in ax, 0x600
  'f6c401 74f6', // Sleep again unless it was pressed: test ah, 1; jz -10
  'ba0406 b80020 ef f4', // Power off: out 0x604, 0x2000; hlt
]

/** Returns machine code that prints `text` through the BIOS: `mov ax, 0x0eNN; int 0x10` for each character. */
const print = (text: string): string[] => [...text].map((letter) => `b8${Buffer.from(letter).toString('hex')}0e cd10`)

export function createBootImage(): Buffer {
  const image = Buffer.alloc(sectors.end * sectorBytes)
  const sector = (name: keyof typeof sectors) => image.subarray(sectors[name] * sectorBytes)

  writeVolume(sector('volume'))
  sector('bootRecord').write('\x00CD001\x01EL TORITO SPECIFICATION')
  sector('bootRecord').writeUInt32LE(sectors.bootCatalog, 71)
  sector('terminator').write('\xffCD001\x01', 'latin1')
  Buffer.concat([describeRootFolder('.'), describeRootFolder('..')]).copy(sector('rootFolder'))
  writeBootCatalog(sector('bootCatalog'))

  const program = [enablePowerButton, ...print('Quorum acceptance test'), ...powerOffOnButton]
  sector('program').write(program.join('').replaceAll(' ', ''), 'hex')
  return image
}

/** Writes the ISO 9660 primary volume descriptor: signature, name, sector count, sector size and root folder. */
function writeVolume(volume: Buffer): void {
  volume.write('\x01CD001\x01')
  volume.write('QUORUM_ACCEPTANCE'.padEnd(32), 40)
  inBothByteOrders(sectors.end, 4).copy(volume, 80)
  inBothByteOrders(sectorBytes, 2).copy(volume, 128)
  describeRootFolder('.').copy(volume, 156)
}

/** Builds an ISO 9660 directory record for the root folder. The format encodes `.` as 0 and `..` as 1. */
function describeRootFolder(name: '.' | '..'): Buffer {
  const record = Buffer.alloc(34)
  const folderFlag = 2
  record[0] = record.length
  inBothByteOrders(sectors.rootFolder, 4).copy(record, 2)
  inBothByteOrders(sectorBytes, 4).copy(record, 10)
  record[25] = folderFlag
  record.write(name === '.' ? '\x01\x00' : '\x01\x01', 32)
  return record
}

function writeBootCatalog(catalog: Buffer): void {
  // The header has a type, a checksum that makes its 16-bit words add up to zero, and a signature.
  catalog[0] = 1
  catalog.write('aa5555aa', 28, 'hex')

  // The only entry is marked bootable, uses no floppy emulation, and loads four 512-byte blocks of the program.
  catalog[32] = 0x88
  catalog.writeUInt16LE(4, 38)
  catalog.writeUInt32LE(sectors.program, 40)
}

/** Encodes a number as little-endian followed by big-endian, as ISO 9660 requires. */
function inBothByteOrders(value: number, bytes: number): Buffer {
  const field = Buffer.alloc(2 * bytes)
  field.writeUIntLE(value, 0, bytes)
  field.writeUIntBE(value, bytes, bytes)
  return field
}
