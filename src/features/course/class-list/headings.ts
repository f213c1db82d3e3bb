/**
 * Recognizes the column headings of a class list, the CSV file of students that a teacher imports. It covers the
 * English and Spanish headings that Moodle, Canvas and schools' own spreadsheets use for names and identifiers. Columns
 * with any other heading are ignored.
 */
import { normalizeWord } from '../../../core/normalize-word.ts'
import type { IdentifierKind } from './listing.ts'

export type ColumnKind = 'name' | 'surname' | 'secondSurname' | Exclude<IdentifierKind, 'canvasId'>

/**
 * The comma-separated headings for each kind of column. `name` covers both first names and full names, because a
 * heading like `Nombre` means the first name if there is a surname column and the full name otherwise.
 */
const headingsByMeaning: Record<ColumnKind, string> = {
  name: `Name, Names, First name, Given name, Full name, Student, Students, Student name, Nombre, Nombres,
    Nombre completo, Nombres completos, Estudiante, Estudiantes, Alumno, Alumnos, Alumno/a, Nombre del estudiante,
    Nombre del alumno, Nombre y apellido, Nombre y apellidos, Nombres y apellidos, Apellido y nombre,
    Apellidos y nombre, Apellidos y nombres`,
  surname: 'Last name, Surname, Family name, Apellido, Apellidos, Primer apellido, Apellido paterno',
  secondSurname: 'Segundo apellido, Apellido materno',
  idNumber: `ID, ID number, Student ID, Student number, SIS User ID, Número de ID, Número ID, Número de identificación,
    Identificación, Cédula, Número de cédula, Código, Matrícula, Carné, Carnet, DNI, RUT, Legajo, Documento`,
  email: `Email, Email address, Correo, Correo electrónico, Correo institucional, Dirección de correo,
    Dirección de correo electrónico, Dirección Email`,
  username: 'Username, Login, Login ID, SIS Login ID, Usuario, Nombre de usuario',
}

/**
 * Normalizes a heading for comparison by dropping case, accents, spaces and punctuation. This makes Moodle's
 * `Apellido(s)` match `Apellidos`, and Canvas's `LastName` match `Last name`.
 */
export const simplifyHeading = (heading: string): string => normalizeWord(heading).replace(/[^\p{L}\p{N}]/gu, '')

const kindByHeading = new Map(
  Object.entries(headingsByMeaning).flatMap(([meaning, headings]) =>
    headings.split(',').map((heading) => [simplifyHeading(heading), meaning as ColumnKind] as const),
  ),
)

/** Returns which kind of column has this heading, or `undefined` if the heading is unknown. */
export const meaningOf = (heading: string): ColumnKind | undefined => kindByHeading.get(simplifyHeading(heading))
