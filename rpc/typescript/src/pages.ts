/**
 * Yields each page of a call, and reads the next one only when you ask for it.
 *
 *     for await (const { rows } of pages((pageToken) => coffer.wallets.statement({ wallet, pageToken }))) { … }
 */
export async function* pages<Page extends { nextPageToken: string }>(read: (pageToken: string) => Promise<Page>): AsyncGenerator<Page, void> {
  let pageToken = "";
  do {
    const page = await read(pageToken);
    if (page.nextPageToken !== "" && page.nextPageToken === pageToken) {
      throw new Error("the same page came twice: pass pageToken to the call");
    }

    pageToken = page.nextPageToken;
    yield page;
  } while (pageToken);
}
