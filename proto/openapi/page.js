const search = document.getElementById("search");
const status = document.getElementById("matches");
const fold = (text) => text.toLowerCase().replaceAll("_", "");
const entries = [...document.querySelectorAll("main details")].map((element) => ({ element, text: fold(element.textContent) }));

// Shows the calls and messages that contain every word of the query.
function filter() {
  const words = fold(search.value).split(/\s+/).filter(Boolean);
  let matches = 0;
  for (const { element, text } of entries) {
    element.hidden = !words.every((word) => text.includes(word));
    matches += element.hidden ? 0 : 1;
  }
  for (const section of document.querySelectorAll("main section")) {
    section.hidden = words.length > 0 && !section.querySelector("details:not([hidden])");
  }
  document.body.classList.toggle("searching", words.length > 0);
  status.textContent = words.length === 0 ? "" : `${matches} ${matches === 1 ? "match" : "matches"}`;
}

// Ends the search and expands the target of a link.
function reveal(hash) {
  const target = document.getElementById(hash.slice(1));
  if (target) {
    search.value = "";
    filter();
    target.closest("details")?.setAttribute("open", "");
    target.scrollIntoView();
  }
}

search.hidden = false;
search.addEventListener("input", () => {
  filter();
  scrollTo(0, 0);
});
addEventListener("keydown", (event) => {
  if (event.key === "/" && event.target !== search) {
    event.preventDefault();
    search.focus();
  }
});
addEventListener("click", (event) => reveal(event.target.closest("a")?.hash ?? ""));
addEventListener("hashchange", () => reveal(location.hash));
reveal(location.hash);
