// The sign-in page, for browsers without a token. After the sign-in it returns to the same place. That is in the part of
// the address after `#`, which never reaches the server and which a plain form would drop.

const query = new URLSearchParams(location.search);

// A browser that follows a link from another site does not send its cookie (SameSite=Strict) and gets this page. A
// request from here includes the cookie. If it works, load the page again, at a slightly different address: the browser
// would not reload the same one.
const answer = await fetch("api/config", { cache: "no-store" }).catch(() => null);
if (answer?.ok) {
  location.replace(`./?${query.has("again") ? "" : "again"}${location.hash}`);
} else if (query.has("token")) {
  document.getElementById("refusal").textContent = "Wrong token: this is not the viewer token of this node.";
  history.replaceState(null, "", `./${location.hash}`);
}

document.getElementById("form").addEventListener("submit", (event) => {
  event.preventDefault();
  const token = encodeURIComponent(document.getElementById("token").value);
  location.assign(`./?token=${token}${location.hash}`);
});
