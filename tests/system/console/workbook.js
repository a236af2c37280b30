// Writes the parts of an Excel workbook (ECMA-376) that a reader needs.
import { require } from "./tools.js";

const SCHEMAS = "http://schemas.openxmlformats.org";
const MAIN = `xmlns="${SCHEMAS}/spreadsheetml/2006/main"`;
const RELATION = `${SCHEMAS}/officeDocument/2006/relationships`;

const relationship = (type, target) => `<Relationships xmlns="${SCHEMAS}/package/2006/relationships">
  <Relationship Id="rId1" Type="${RELATION}/${type}" Target="${target}"/></Relationships>`;

/** A file for `setInputFiles` with one sheet of text cells. */
export function workbook(rows) {
  const cell = (text) => `<c t="inlineStr"><is><t>${text.replaceAll("&", "&amp;").replaceAll("<", "&lt;")}</t></is></c>`;
  const data = rows.map((row) => `<row>${row.map(cell).join("")}</row>`).join("");
  const parts = Object.entries({
    "_rels/.rels": relationship("officeDocument", "xl/workbook.xml"),
    "xl/_rels/workbook.xml.rels": relationship("worksheet", "worksheets/sheet1.xml"),
    "xl/workbook.xml": `<workbook ${MAIN} xmlns:r="${RELATION}">
      <sheets><sheet name="Equipment" sheetId="1" r:id="rId1"/></sheets></workbook>`,
    "xl/worksheets/sheet1.xml": `<worksheet ${MAIN}><sheetData>${data}</sheetData></worksheet>`,
  });
  const zip = require("fflate").zipSync(Object.fromEntries(parts.map(([name, xml]) => [name, Buffer.from(xml)])));
  return { name: "equipment.xlsx", mimeType: "application/octet-stream", buffer: Buffer.from(zip) };
}
